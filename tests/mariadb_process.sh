# Sourced by tests that need MariaDB, after node_process.sh: Debian's own, as processes of the test.
#   make_mariadb PORT   a new one, which runs, with a certificate of its own; in the database "shop" user dohle may do all, and "careful" may read over TLS alone;
#                       both have the password "secret"
#   start_mariadb PORT [OPTION]...  one that was made before
#   kill_mariadb PORT   SIGKILL
#   maria PORT          runs statements from standard input
#   end_mariadbs        for the trap at the end
declare -A MARIADBS=()

has_mariadb() { command -v mariadbd mariadb-install-db mariadb openssl >/dev/null; }
maria() { mariadb --no-defaults -h 127.0.0.1 -P "$1" -u dohle -psecret --default-character-set=utf8mb4 -N -B --raw shop; }

# One that starts removes the temporary tables of all others from its folder for them, so each has one.
start_mariadb() {
  local directory=$WORK/maria$1
  TMPDIR=$directory mariadbd --no-defaults --user="$(id -un)" --datadir="$directory/data" --port="$1" --bind-address=127.0.0.1 --socket="$directory/socket" \
    --pid-file="$directory/pid" --innodb-log-file-size=16M --innodb-buffer-pool-size=64M --performance-schema=OFF --connect-timeout=60 \
    --ssl-cert="$directory/certificate" --ssl-key="$directory/key" "${@:2}" >>"$directory/log" 2>&1 &
  MARIADBS[$1]=$!
  eventually mariadb-answers "$1" >/dev/null || { tail "$directory/log"; return 1; }
}
mariadb-answers() { mariadb --no-defaults -S "$WORK/maria$1/socket" -u root -e '' 2>/dev/null; }
make_mariadb() {
  install -d "$WORK/maria$1" && TMPDIR=$WORK/maria$1 mariadb-install-db --no-defaults --user="$(id -un)" --datadir="$WORK/maria$1/data" --auth-root-authentication-method=normal \
    --skip-test-db --innodb-log-file-size=16M >"$WORK/maria$1/log" 2>&1 || { tail "$WORK/maria$1/log"; return 1; }
  openssl req -x509 -newkey rsa:2048 -nodes -days 2 -subj /CN=127.0.0.1 -addext subjectAltName=IP:127.0.0.1 -keyout "$WORK/maria$1/key" \
    -out "$WORK/maria$1/certificate" 2>>"$WORK/maria$1/log" || return 1
  start_mariadb "$1" && mariadb --no-defaults -S "$WORK/maria$1/socket" -u root <<'END'
create database shop character set utf8mb4;
create user dohle identified by 'secret';
grant all on shop.* to dohle;
grant process on *.* to dohle;
create user careful identified by 'secret' require ssl;
grant select on shop.* to careful;
END
}
kill_mariadb() { kill -KILL "${MARIADBS[$1]}" && { wait "${MARIADBS[$1]}" 2>/dev/null; unset "MARIADBS[$1]"; }; }
end_mariadbs() {
  local each
  for each in "${MARIADBS[@]}"; do { kill -KILL "$each" && wait "$each"; } 2>/dev/null; done
}
