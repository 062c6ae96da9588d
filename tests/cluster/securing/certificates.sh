# shellcheck shell=bash
# Certificates made with openssl. Sourced after node_process.sh.
PKI=$WORK/pki

make_authority() {
  openssl req -x509 -newkey ec -pkeyopt ec_paramgen_curve:P-256 -nodes -days 30 -subj "/CN=$1" -keyout "$PKI/$1.key" -out "$PKI/$1.crt"
}

# issue NAME AUTHORITY SUBJECT [DAYS] [ALTERNATIVE NAMES]: NAME.key, NAME.crt, both in NAME.pem, and NAME.p12
issue() {
  local at=$PKI/$1
  [ -f "$PKI/rsa.key" ] || openssl genrsa -out "$PKI/rsa.key" 2048
  cp "$PKI/rsa.key" "$at.key" &&
    openssl req -new -key "$at.key" -utf8 -multivalue-rdn -subj "$3" |
    openssl x509 -req -CA "$PKI/$2.crt" -CAkey "$PKI/$2.key" -days "${4:-30}" -extfile <(echo "subjectAltName=${5:-DNS:localhost}") -out "$at.crt" &&
    cat "$at.key" "$at.crt" >"$at.pem" &&
    openssl pkcs12 -export -in "$at.pem" -certfile "$PKI/$2.crt" -name own -passout pass:changeit -out "$at.p12"
}
