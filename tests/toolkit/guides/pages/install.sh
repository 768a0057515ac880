# shellcheck shell=bash disable=SC2154
block "With Cargo" OK hello

# The archive has the layout of a package, but a small program in place of a build of kvtool.
printf '#include <stdio.h>\nint main() { puts("kvtool 0.0.0 (abc)"); }\n' | cc -x c -o program -
touch notices
"$root/packaging/build" tar --binary program --notices notices --output .
[ -e "kvtool-0.0.0-linux-$(uname -m).tar.gz" ]
userdel kvtool 2>/dev/null || true
block "The tarball"
[ "$(/usr/local/bin/kvtool)" = "kvtool 0.0.0 (abc)" ]
[ -e /usr/local/lib/systemd/system/kvtool.service ]
start_service
ready 127.0.0.1:2379
