package main

import (
	"context"
	"errors"
	"fmt"
	"math/rand"
	"sort"
	"sync"
	"sync/atomic"
	"time"

	clientv3 "go.etcd.io/etcd/client/v3"
	"go.etcd.io/etcd/client/v3/concurrency"
)

type throughput struct {
	OpsPerSecond float64 `json:"opsPerSecond"`
	P50Ms        float64 `json:"p50Ms"`
	P99Ms        float64 `json:"p99Ms"`
	Failures     int     `json:"failures"`
}

// Runs operations while `more` returns true. Each client has one outstanding operation at a time.
func closedLoop(operations []func() error, more func() bool) (any, error) {
	var wait sync.WaitGroup
	latencies := make([][]float64, len(operations))
	failures := make([]error, len(operations))
	begin := time.Now()
	for i, operation := range operations {
		wait.Add(1)
		go func() {
			defer wait.Done()
			for more() && failures[i] == nil {
				sent := time.Now()
				failures[i] = operation()
				latencies[i] = append(latencies[i], milliseconds(time.Since(sent)))
			}
		}()
	}
	wait.Wait()
	seconds := time.Since(begin).Seconds()
	if err := errors.Join(failures...); err != nil {
		return nil, err
	}
	all := []float64{}
	for _, each := range latencies {
		all = append(all, each...)
	}
	return throughput{float64(len(all)) / seconds, percentile(all, 0.5), percentile(all, 0.99), 0}, nil
}

// Each client changes a key of its own if it is as the client left it. Otherwise it reads the key, to succeed the next
// time.
func transactions(conns []*clientv3.Client) (any, error) {
	value := randomText(*valueBytes)
	operations := make([]func() error, *clients)
	for i := range operations {
		conn, key, revision := conns[i%len(conns)], fmt.Sprintf("t%07d", i), int64(0)
		operations[i] = func() error {
			unchanged := clientv3.Compare(clientv3.ModRevision(key), "=", revision)
			txn := conn.Txn(context.Background()).If(unchanged).Then(clientv3.OpPut(key, value)).Else(clientv3.OpGet(key))
			answer, err := txn.Commit()
			if err != nil {
				return err
			}
			revision = answer.Header.Revision
			if !answer.Succeeded {
				revision = answer.Responses[0].GetResponseRange().Kvs[0].ModRevision
			}
			return nil
		}
	}
	var started atomic.Int64
	return closedLoop(operations, func() bool { return started.Add(1) <= int64(*total) })
}

// Each client takes and releases a lock again and again. Lock names are distributed over the clients.
func locks(conns []*clientv3.Client) (any, error) {
	operations := make([]func() error, *clients)
	for i := range operations {
		session, err := concurrency.NewSession(conns[i%len(conns)])
		if err != nil {
			return nil, err
		}
		defer session.Close()
		mutex := concurrency.NewMutex(session, fmt.Sprintf("lock-%d", i%*keys))
		operations[i] = func() error {
			if err := mutex.Lock(context.Background()); err != nil {
				return err
			}
			return mutex.Unlock(context.Background())
		}
	}
	measure := func() (any, error) {
		begin := time.Now()
		return closedLoop(operations, func() bool { return milliseconds(time.Since(begin)) < *durationMs })
	}
	// The first run is the warm-up.
	if _, err := measure(); err != nil {
		return nil, err
	}
	return measure()
}

func milliseconds(duration time.Duration) float64 {
	return float64(duration.Nanoseconds()) / 1e6
}

func percentile(values []float64, part float64) float64 {
	sort.Float64s(values)
	return values[max(0, int(float64(len(values))*part+0.5)-1)]
}

func randomText(bytes int) string {
	text := make([]byte, bytes)
	for i := range text {
		text[i] = byte(rand.Intn(256))
	}
	return string(text)
}
