#!/bin/sh
# Makes the Debian packages dohle, libdohle-dev and libdohle-streams-dev of what is built: packaging/debian/build.sh BUILD FOLDER [VERSION]
set -eu
here=$(cd "$(dirname "$0")" && pwd)
build=$1
out=$2
version=${3:-$("$build/dohle" --version | cut -d ' ' -f 2)}
architecture=$(dpkg --print-architecture)
umask 022
stage=$(mktemp -d)
trap 'rm -rf "$stage"' EXIT
mkdir -p "$out" "$stage/debian"

# put COMPONENT PACKAGE
put() {
  DESTDIR="$stage/$2" cmake --install "$build" --prefix /usr --component "$1" >/dev/null
}
cp "$here/../../LICENSE" "$stage/copyright"
python3 "$here/../third_party.py" "$build" >>"$stage/copyright"
# pack PACKAGE DEPENDENCIES
pack() {
  mkdir -p "$stage/$1/DEBIAN" "$stage/$1/usr/share/doc/$1"
  cp "$stage/copyright" "$stage/$1/usr/share/doc/$1/copyright"
  size=$(du -sk --exclude=DEBIAN "$stage/$1" | cut -f1)
  sed -e "s/@VERSION@/$version/g; s/@ARCHITECTURE@/$architecture/; s/@SIZE@/$size/; s/@DEPENDS@/$2/" "$here/$1.control" >"$stage/$1/DEBIAN/control"
  (cd "$stage/$1" && find usr -type f -exec md5sum {} + >DEBIAN/md5sums)
  dpkg-deb --root-owner-group --build "$stage/$1" "$out/${1}_${version}_$architecture.deb"
}

# --- the node and its tools
node=$stage/dohle
put Unspecified dohle
strip "$node/usr/bin/dohle"
mkdir -p "$node/etc" "$node/lib/systemd/system" "$node/DEBIAN"
mv "$node/usr/etc/dohle" "$node/etc/dohle"
rmdir "$node/usr/etc"
sed -i 's|^log.dirs=.*|log.dirs=/var/lib/dohle/data|' "$node/etc/dohle/server.properties"
cp "$here/dohle.service" "$here/dohle-backup.service" "$node/lib/systemd/system/"
install -m 600 "$here/backup.env" "$node/etc/dohle/"
sed "s/@SETTINGS_CHECKSUM@/$(sha256sum <"$node/etc/dohle/server.properties")/" "$here/postinst" >"$node/DEBIAN/postinst"
cp "$here/prerm" "$here/postrm" "$node/DEBIAN/"
chmod 755 "$node/DEBIAN/postinst" "$node/DEBIAN/prerm" "$node/DEBIAN/postrm"
(cd "$node" && find etc -type f | sed 's|^|/|' >DEBIAN/conffiles)
: >"$stage/debian/control"
libraries=$(cd "$stage" && dpkg-shlibdeps -O --ignore-missing-info dohle/usr/bin/dohle 2>/dev/null | sed 's/^shlibs:Depends=//')
pack dohle "$libraries"

# --- the library
put library libdohle-dev
pack libdohle-dev ""
put streams libdohle-streams-dev
# RocksDB's ABI changes with each minor release.
rocksdb=$(cat "$build/rocksdb_version")
pack libdohle-streams-dev "librocksdb-dev (>= $rocksdb), librocksdb-dev (<< ${rocksdb%.*}.$((${rocksdb#*.} + 1))~)"
