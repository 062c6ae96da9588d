#!/bin/sh
# connect-mirror-maker.sh [-daemon] mm2.properties [--clusters ALIAS...]
exec "$(dirname "$(readlink -f "$0")")/dohle-start.sh" mirrorMaker connect-mirror-maker "$@"
