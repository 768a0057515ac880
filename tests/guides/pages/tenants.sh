# shellcheck shell=bash disable=SC2154
certificate ca
certificate s ca
mv ca.crt ca.pem
mv s.crt s.pem
terminal "Set up"
eventually kvtool instance list --control-url unix:///run/kvtool-control.sock
block "Manage instances" team-a
