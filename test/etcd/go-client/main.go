// Uses a cluster through etcd's own client, and records what it sees. The arguments are the members' URLs.
//
// For each line of input, "writes" or "locks", it waits until more of those have succeeded and prints the line back. At
// the end of the input, it prints its records as one line of JSON.
package main

import (
	"bufio"
	"context"
	"encoding/json"
	"fmt"
	"log"
	"os"
	"slices"
	"sync"
	"sync/atomic"
	"time"

	clientv3 "go.etcd.io/etcd/client/v3"
	"go.uber.org/zap"
)

const requestTimeout = time.Second

var (
	stopping      atomic.Bool
	writes, locks atomic.Int64
)

func main() {
	urls := os.Args[1:]
	operations := make([][]operation, 3*len(urls))
	watches := make([][]event, 2*len(urls))
	var clients, watchers sync.WaitGroup
	for i := range operations {
		// Most clients stay with one member, so they keep working while another one is paused.
		endpoints := urls
		if i >= len(urls) {
			endpoints = []string{urls[i%len(urls)]}
		}
		start(&clients, func() { operations[i] = useRegisters(connect(endpoints), i) })
	}
	for range urls {
		start(&clients, func() { useMutex(connect(urls)) })
	}
	for i := range watches {
		start(&watchers, func() { watches[i] = watchAll(connect(urls)) })
	}
	reportProgress()
	stopping.Store(true)
	clients.Wait()
	endWatches(connect(urls))
	watchers.Wait()
	records := map[string]any{"operations": slices.Concat(operations...), "watches": watches, "overlaps": overlaps.Load()}
	if err := json.NewEncoder(os.Stdout).Encode(records); err != nil {
		log.Fatal(err)
	}
}

func reportProgress() {
	for input := bufio.NewScanner(os.Stdin); input.Scan(); {
		counter, more := &writes, int64(100)
		if input.Text() == "locks" {
			counter, more = &locks, 5
		}
		for goal := counter.Load() + more; counter.Load() < goal; {
			time.Sleep(5 * time.Millisecond)
		}
		fmt.Println(input.Text())
	}
}

func connect(endpoints []string) *clientv3.Client {
	client, err := clientv3.New(clientv3.Config{Endpoints: endpoints, Logger: zap.NewNop()})
	if err != nil {
		log.Fatal(err)
	}
	return client
}

func start(group *sync.WaitGroup, work func()) {
	group.Add(1)
	go func() {
		defer group.Done()
		work()
	}()
}

func retry(request func(context.Context) error) {
	for {
		ctx, cancel := context.WithTimeout(context.Background(), requestTimeout)
		err := request(ctx)
		cancel()
		if err == nil {
			return
		}
		time.Sleep(50 * time.Millisecond)
	}
}
