// Command envtest checks and times controller-runtime's envtest on several stores.
//
// It starts envtest on each store in alternating rounds, creates ConfigMaps of 1 KiB, and checks that
// a watch and a read return each of them. It prints the median times to start and stop each
// environment, and the rate of one client's writes. With KUBEBUILDER_ASSETS set to an absolute path,
// run it from the root of the repository:
//
//	go -C tests/kubernetes/envtest run . "$KUBEBUILDER_ASSETS/etcd" "$(command -v kvtool)"
package main

import (
	"context"
	"flag"
	"fmt"
	"os"
	"os/exec"
	"os/signal"
	"path/filepath"
	"slices"
	"syscall"
	"text/tabwriter"

	"k8s.io/klog/v2"
	"sigs.k8s.io/controller-runtime/pkg/log"
)

const usage = `Usage: envtest [FLAGS] STORE...

Each STORE is a binary of etcd or kvtool. KUBEBUILDER_ASSETS names the directory that contains
kube-apiserver. KUBEBUILDER_ATTACH_CONTROL_PLANE_OUTPUT=true shows the servers' logs.
`

type options struct {
	rounds, writes int
	fsync          bool
}

func main() {
	var opts options
	flag.IntVar(&opts.rounds, "rounds", 5, "number of environments to start on each store")
	flag.IntVar(&opts.writes, "writes", 1000, "number of ConfigMaps to create in each environment")
	flag.BoolVar(&opts.fsync, "fsync", false, "keep envtest from passing --unsafe-no-fsync")
	flag.Usage = func() {
		fmt.Fprint(os.Stderr, usage, "\n")
		flag.PrintDefaults()
	}
	flag.Parse()
	if flag.NArg() == 0 || opts.rounds < 1 || opts.writes < 1 {
		flag.Usage()
		os.Exit(2)
	}
	// envtest retries a failed start, and reports that only in its log.
	log.SetLogger(klog.Background())
	if err := compare(flag.Args(), opts); err != nil {
		fmt.Fprintln(os.Stderr, "error:", err)
		os.Exit(1)
	}
}

func compare(stores []string, opts options) error {
	// The servers have their own process groups, so they would outlive an unhandled Ctrl-C.
	ctx, cancel := signal.NotifyContext(context.Background(), os.Interrupt, syscall.SIGTERM)
	defer cancel()

	directory, err := os.MkdirTemp("", "envtest")
	if err != nil {
		return err
	}
	defer os.RemoveAll(directory)
	links := make([]string, len(stores))
	for i, store := range stores {
		if links[i], err = linkAsEtcd(store, directory); err != nil {
			return err
		}
	}

	samples := make([][]sample, len(stores))
	for round := range opts.rounds {
		// Each round begins with another store, so that the order favors none of them.
		for offset := range stores {
			i := (round + offset) % len(stores)
			result, err := measure(ctx, links[i], opts)
			if err != nil {
				return fmt.Errorf("%s, round %d: %w", stores[i], round+1, err)
			}
			samples[i] = append(samples[i], result)
		}
	}
	return report(stores, samples)
}

// linkAsEtcd returns a link named etcd, because kvtool takes etcd's flags only under that name.
func linkAsEtcd(program, parent string) (string, error) {
	target, err := exec.LookPath(program)
	if err != nil {
		return "", err
	}
	if target, err = filepath.Abs(target); err != nil {
		return "", err
	}
	directory, err := os.MkdirTemp(parent, "")
	if err != nil {
		return "", err
	}
	link := filepath.Join(directory, "etcd")
	return link, os.Symlink(target, link)
}

func report(stores []string, samples [][]sample) error {
	table := tabwriter.NewWriter(os.Stdout, 0, 0, 2, ' ', 0)
	fmt.Fprintf(table, "median of %d\tstore start\tenvironment start\tstop\twrites/s\n", len(samples[0]))
	for i, store := range stores {
		fmt.Fprintf(table, "%s\t%.3f s\t%.3f s\t%.3f s\t%.0f\n", store,
			median(samples[i], func(s sample) float64 { return s.storeStart.Seconds() }),
			median(samples[i], func(s sample) float64 { return s.start.Seconds() }),
			median(samples[i], func(s sample) float64 { return s.stop.Seconds() }),
			median(samples[i], func(s sample) float64 { return s.writesPerSecond }))
	}
	return table.Flush()
}

func median(samples []sample, field func(sample) float64) float64 {
	values := make([]float64, len(samples))
	for i, s := range samples {
		values[i] = field(s)
	}
	slices.Sort(values)
	return (values[(len(values)-1)/2] + values[len(values)/2]) / 2
}
