# In dependency order.
set(modules base runtime sim tls http records protocol placement security objects transport storage tiering raft metadata replication coordinator broker client)
if(NOT DOHLE_BROKER_ONLY)
  list(APPEND modules formats serde rebalance mirror backup streams registry validation rest connect console)
endif()
foreach(module IN LISTS modules)
  add_subdirectory(${module})
endforeach()
