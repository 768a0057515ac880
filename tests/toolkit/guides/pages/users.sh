# shellcheck shell=bash disable=SC2154
# With the default cost, a login to a debug build can time out on a busy machine.
start server kvtool serve --store memory --bcrypt-cost 4
ready 127.0.0.1:2379

block "Add the administrator" "User root created"
block "Give an application a prefix" "User shop may read and write the keys that begin with /shop/"
block "Enable authentication" "Authentication Enabled" OK
! kvtool get /shop/greeting 2>/dev/null || fail "a client without a user can still read"
block "Share keys through a role"
block "See who may do what" "reports  readers  yes   no     key /version"
