# Writes the files of the directory HOST into the C++ source OUTPUT, as the definition of java_host_files().
file(GLOB names RELATIVE ${HOST} ${HOST}/*)
set(text "#include \"java/launch.h\"\n\nstd::vector<dohle::connect::JavaHostFile> dohle::connect::java_host_files() {\n  return {\n")
foreach(name ${names})
  file(READ ${HOST}/${name} content)
  string(APPEND text "{\"${name}\", R\"host(${content})host\"},\n")
endforeach()
file(WRITE ${OUTPUT} "${text}  };\n}\n")
