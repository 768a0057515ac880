# shellcheck shell=bash
# Boots Debian with systemd in namespaces. The caller sets $cache and $work, and has a network
# namespace of its own, in which the machines share a bridge that leads nowhere else.
: "${cache:?}" "${work:?}"
machines=()

# Installs Debian in $cache/root, unless that has been done.
install_debian() {
    local root=$cache/root
    [ ! -e "$root/complete" ] || return 0
    rm -rf "$root"
    debootstrap --variant=minbase --include=systemd,systemd-sysv,dbus,iproute2,procps,iptables,passwd \
        trixie "$root"
    printf '#!/bin/sh\nexit 101\n' | install /dev/stdin "$root/usr/sbin/policy-rc.d"
    cp /etc/hosts "$root/etc"
    DEBIAN_FRONTEND=noninteractive chroot "$root" apt-get install --yes --no-install-recommends \
        containerd runc containernetworking-plugins conntrack docker.io docker-cli etcd-server \
        etcd-client age curl
    chroot "$root" systemctl disable containerd docker docker.socket etcd
    chroot "$root" systemctl mask systemd-sysctl systemd-modules-load systemd-binfmt getty.target \
        console-getty
    touch "$root/complete"
}

# Prints the cgroups of the machine $1, one in each hierarchy.
cgroups_of() {
    local controller path
    while IFS=: read -r _ controller path; do
        [ -z "$controller" ] || echo "/sys/fs/cgroup/${controller#name=}${path%/}/kvtool-$$-$1"
    done </proc/$$/cgroup
}

# Runs as process 1 of the new namespaces, and becomes systemd.
init() {
    local directory=$1 root=$1/root path controller
    mkdir -p "$directory"/{root,upper,overlay}
    mount -t overlay none "$root" -o "lowerdir=$2,upperdir=$directory/upper,workdir=$directory/overlay"
    cd "$root" || exit
    # An overlay cannot be the upper layer of another one.
    for path in containerd docker kubelet; do
        mkdir -p "$directory/$path" "var/lib/$path"
        mount --bind "$directory/$path" "var/lib/$path"
    done
    mkdir -p shared && mount --bind "$3" shared
    mount -t proc none proc
    # Apart from those of the network, the kernel's settings belong to the real machine.
    mount --bind proc/sys/net proc/sys/net
    mount --rbind proc/sys proc/sys
    mount -o remount,bind,ro proc/sys
    # The kubelet exits unless it finds these values.
    for path in vm/overcommit_memory=1 kernel/panic=10 kernel/panic_on_oops=1; do
        echo "${path#*=}" >"$directory/${path//[\/=]/-}"
        mount --bind "$directory/${path//[\/=]/-}" "proc/sys/${path%=*}"
    done
    mount -t sysfs -o ro none sys
    mount -t tmpfs -o mode=755 none sys/fs/cgroup
    while IFS=: read -r _ controller _; do
        [ -n "$controller" ] || continue
        mkdir "sys/fs/cgroup/${controller#name=}"
        mount -t cgroup -o "${controller/#name=/none,name=}" none "sys/fs/cgroup/${controller#name=}"
    done <proc/self/cgroup
    mount -t tmpfs -o mode=755 none run
    mount -t tmpfs -o mode=755 none dev
    cp -a /dev/{null,zero,full,random,urandom,tty} dev
    mkdir dev/{pts,shm}
    mount -t devpts -o newinstance,ptmxmode=666 none dev/pts
    ln -s pts/ptmx dev/ptmx
    ln -s null dev/kmsg
    basename "$directory" >etc/hostname
    tr -d - </proc/sys/kernel/random/uuid >etc/machine-id
    : >etc/resolv.conf
    printf '127.0.0.1 localhost\n::1 localhost\n' >etc/hosts
    pivot_root . mnt
    umount --lazy /mnt
    mount --make-rshared /
    exec env -i container=other /sbin/init SYSTEMD_CGROUP_ENABLE_LEGACY_FORCE=1 \
        systemd.unified_cgroup_hierarchy=0 systemd.legacy_systemd_cgroup_controller=1
}
export -f init

# boot NAME NUMBER: starts a machine with the addresses 10.0.0.NUMBER and fd00::NUMBER.
boot() {
    local name=$1 cgroup file
    machines+=("$name")
    mkdir -p "$work/$name"
    (
        for cgroup in $(cgroups_of "$name"); do
            mkdir "$cgroup"
            for file in cpuset.cpus cpuset.mems; do
                [ ! -e "$cgroup/$file" ] || cat "$cgroup/../$file" >"$cgroup/$file"
            done
            echo "$BASHPID" >"$cgroup/cgroup.procs"
        done
        exec unshare --mount --uts --ipc --net --pid --cgroup --fork --kill-child \
            bash -euc 'init "$@"' - "$work/$name" "$cache/root" "$work/shared"
    ) >"$work/$name.log" 2>&1 &
    eventually pgrep --parent $! --exact systemd
    pgrep --parent $! >"$work/$name.pid"
    ip link add "to-$name" up master switch type veth peer name eth0 netns "$(<"$work/$name.pid")"
    on "$name" "ip link set eth0 up
        ip address add 10.0.0.$2/24 dev eth0 && ip route add default via 10.0.0.1
        ip address add fd00::$2/64 dev eth0 nodad && ip -6 route add default via fd00::1
        sysctl --quiet net.ipv4.ip_forward=1 net.ipv6.conf.all.forwarding=1"
    eventually on "$name" systemctl is-system-running
}

# on NAME COMMAND...: runs shell code on a machine.
on() {
    local name=$1
    shift
    nsenter --target "$(<"$work/$name.pid")" --all --root --wd env -i HOME=/root \
        PATH=/usr/local/bin:/usr/bin:/usr/sbin:/shared/bin KUBECONFIG=/etc/kubernetes/admin.conf \
        bash -euo pipefail -c "$*"
}

# Stops all machines, and deletes their disks.
halt() {
    local name cgroup
    for name in "${machines[@]}"; do
        [ ! -e "$work/$name.pid" ] || kill -KILL "$(<"$work/$name.pid")" || true
        for cgroup in $(cgroups_of "$name"); do
            [ ! -d "$cgroup" ] || eventually find "$cgroup" -depth -type d -delete
        done
        ip link delete "to-$name" 2>/dev/null || true
        rm -rf "${work:?}/$name"{,.pid}
    done
    machines=()
}
