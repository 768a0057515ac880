package main

import (
	"context"
	"errors"
	"fmt"
	"maps"
	"net"
	"net/http"
	"net/url"
	"time"

	corev1 "k8s.io/api/core/v1"
	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"
	"k8s.io/apimachinery/pkg/watch"
	coreclient "k8s.io/client-go/kubernetes/typed/core/v1"
	"k8s.io/client-go/rest"
	"sigs.k8s.io/controller-runtime/pkg/envtest"
)

const (
	roundTimeout = 5 * time.Minute
	// envtest itself polls only every 100 ms, which is too coarse to time a store's start.
	healthInterval = 2 * time.Millisecond
	valueBytes     = 1024
)

type sample struct {
	storeStart, start, stop time.Duration
	writesPerSecond         float64
}

// measure starts, checks and stops one environment.
func measure(ctx context.Context, etcd string, opts options) (result sample, err error) {
	ctx, cancel := context.WithTimeout(ctx, roundTimeout)
	defer cancel()
	address, err := unusedURL()
	if err != nil {
		return result, err
	}
	store := &envtest.Etcd{Path: etcd, URL: address}
	if opts.fsync {
		store.Configure().Disable("unsafe-no-fsync")
	}
	environment := envtest.Environment{
		ControlPlane: envtest.ControlPlane{Etcd: store},
		// Otherwise USE_EXISTING_CLUSTER could send the writes to a real cluster.
		UseExistingCluster: new(false),
	}
	defer func() {
		begin := time.Now()
		err = errors.Join(err, environment.Stop())
		result.stop = time.Since(begin)
	}()

	begin := time.Now()
	storeStart := make(chan time.Duration, 1)
	go func() {
		for ctx.Err() == nil && !healthy(address) {
			time.Sleep(healthInterval)
		}
		storeStart <- time.Since(begin)
	}()
	config, err := environment.Start()
	if err != nil {
		return result, err
	}
	result.start = time.Since(begin)
	result.storeStart = <-storeStart
	result.writesPerSecond, err = writeAndCheck(ctx, *config, opts.writes)
	return result, err
}

func unusedURL() (*url.URL, error) {
	listener, err := net.Listen("tcp", "127.0.0.1:0")
	if err != nil {
		return nil, err
	}
	return &url.URL{Scheme: "http", Host: listener.Addr().String()}, listener.Close()
}

func healthy(store *url.URL) bool {
	client := http.Client{Timeout: 5 * time.Second}
	// An open connection could delay the store's shutdown.
	defer client.CloseIdleConnections()
	response, err := client.Get(store.JoinPath("health").String())
	if err != nil {
		return false
	}
	response.Body.Close()
	return response.StatusCode == http.StatusOK
}

// writeAndCheck creates ConfigMaps one after another, and returns the writes per second. A watch
// must deliver each of them in order, and a read must return each as it was written.
func writeAndCheck(ctx context.Context, config rest.Config, count int) (float64, error) {
	config.QPS = -1 // The client's rate limit would cap the result.
	client, err := coreclient.NewForConfig(&config)
	if err != nil {
		return 0, err
	}
	configMaps := client.ConfigMaps(metav1.NamespaceDefault)
	list, err := configMaps.List(ctx, metav1.ListOptions{})
	if err != nil {
		return 0, fmt.Errorf("list: %w", err)
	}
	watcher, err := configMaps.Watch(ctx, metav1.ListOptions{ResourceVersion: list.ResourceVersion})
	if err != nil {
		return 0, fmt.Errorf("watch: %w", err)
	}
	defer watcher.Stop()
	// The API server ends a watch that falls behind, so the events are received during the writes.
	events := make(chan watch.Event, count)
	go func() {
		defer close(events)
		for event := range watcher.ResultChan() {
			events <- event
		}
	}()

	written := make([]*corev1.ConfigMap, count)
	begin := time.Now()
	for i := range written {
		written[i] = &corev1.ConfigMap{
			ObjectMeta: metav1.ObjectMeta{Name: fmt.Sprintf("object-%d", i)},
			Data:       map[string]string{"value": fmt.Sprintf("%0*d", valueBytes, i)},
		}
		created, err := configMaps.Create(ctx, written[i], metav1.CreateOptions{})
		if err != nil {
			return 0, fmt.Errorf("create %s: %w", written[i].Name, err)
		}
		written[i].ResourceVersion = created.ResourceVersion
	}
	rate := float64(count) / time.Since(begin).Seconds()

	for _, want := range written {
		event, open := <-events
		if !open {
			return 0, fmt.Errorf("the watch ended before it delivered %s", want.Name)
		}
		watched, ok := event.Object.(*corev1.ConfigMap)
		if !ok || event.Type != watch.Added || !equal(watched, want) {
			return 0, fmt.Errorf("the watch delivered %v instead of %v", event, want)
		}
		read, err := configMaps.Get(ctx, want.Name, metav1.GetOptions{})
		if err != nil {
			return 0, fmt.Errorf("get %s: %w", want.Name, err)
		}
		if !equal(read, want) {
			return 0, fmt.Errorf("a read returned %v instead of %v", read, want)
		}
	}
	return rate, nil
}

func equal(a, b *corev1.ConfigMap) bool {
	return a.Name == b.Name && a.ResourceVersion == b.ResourceVersion && maps.Equal(a.Data, b.Data)
}
