# shellcheck shell=bash disable=SC2154
mkdir trial && cd trial || exit
block "Try it" OK
# Only the first of the two gets prints the key.
[ "$(grep -cx owner "$output")" = 1 ]
grep -qx a "$output"
wait $!
cd ..

certificate ca
certificate s ca
certificate operator ca
mv operator.crt operator.pem
mv ca.crt ca.pem
mv s.crt s.pem
terminal "Set up"
eventually kvtool instance list --control-url unix:///run/kvtool-control.sock
block "Manage instances" team-a
block "Manage instances" team-a
block Limits team-b
block "Work as an operator" "team-b:"
terminal "Back up and restore"
eventually kvtool backup list fleet --tenant team-b
block "Back up and restore" "restored 1 keys"
block "Back up and restore" "restored 1 keys"
