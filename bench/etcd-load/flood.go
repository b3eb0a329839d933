package main

import (
	"context"
	"fmt"
	"math/rand"
	"sync"
	"time"

	clientv3 "go.etcd.io/etcd/client/v3"
)

// Puts random keys for `durationMs`, or until `total` puts are done. A pause is the time between two answers.
func flood(conns []*clientv3.Client) (any, error) {
	value := randomText(*valueBytes)
	var wait sync.WaitGroup
	var mutex sync.Mutex
	begin := time.Now()
	last, pause, ops := begin, time.Duration(0), 0
	answered := func() (goesOn bool) {
		mutex.Lock()
		defer mutex.Unlock()
		now := time.Now()
		last, pause, ops = now, max(pause, now.Sub(last)), ops+1
		return ops < *total && milliseconds(now.Sub(begin)) < *durationMs
	}
	for i := range *clients {
		wait.Add(1)
		go func() {
			defer wait.Done()
			for goesOn := true; goesOn; goesOn = answered() {
				key := fmt.Sprintf("k%07d", rand.Intn(*keys))
				if _, err := conns[i%len(conns)].Put(context.Background(), key, value); err != nil {
					fail(err)
				}
			}
		}()
	}
	wait.Wait()
	return map[string]any{"ops": ops, "seconds": last.Sub(begin).Seconds(), "pauseMs": milliseconds(pause)}, nil
}
