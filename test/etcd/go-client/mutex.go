package main

import (
	"context"
	"errors"
	"log"
	"sync/atomic"
	"time"

	"go.etcd.io/etcd/api/v3/v3rpc/rpctypes"
	clientv3 "go.etcd.io/etcd/client/v3"
	"go.etcd.io/etcd/client/v3/concurrency"
)

// No lease expires during the test, so two holders at once are always a bug.
const leaseSeconds = 3600

var holders, overlaps atomic.Int64

// Takes and releases one mutex. After an error it changes its lease: a late delete could hit the old lease's key.
func useMutex(client *clientv3.Client) {
	for !stopping.Load() {
		var lease *clientv3.LeaseGrantResponse
		retry(func(ctx context.Context) (err error) {
			lease, err = client.Grant(ctx, leaseSeconds)
			return err
		})
		session, err := concurrency.NewSession(client, concurrency.WithLease(lease.ID))
		if err != nil {
			log.Fatal(err)
		}
		for err == nil && !stopping.Load() {
			err = hold(concurrency.NewMutex(session, "mutex"))
		}
		session.Orphan()
		retry(func(ctx context.Context) error {
			if _, err := client.Revoke(ctx, lease.ID); !errors.Is(err, rpctypes.ErrLeaseNotFound) {
				return err
			}
			return nil
		})
	}
}

// There is no timeout, so a waiter that misses its turn hangs the test.
func hold(mutex *concurrency.Mutex) error {
	if err := mutex.Lock(context.Background()); err != nil {
		return err
	}
	if holders.Add(1) > 1 {
		overlaps.Add(1)
	}
	time.Sleep(10 * time.Millisecond)
	holders.Add(-1)
	locks.Add(1)
	return mutex.Unlock(context.Background())
}
