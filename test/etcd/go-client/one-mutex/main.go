// Takes etcd's own mutex on request. The arguments are the name of the lock and the members' URLs.
//
// For each line of input, it takes the lock on a new lease and prints its key. After the next line, it releases it.
package main

import (
	"bufio"
	"context"
	"errors"
	"fmt"
	"log"
	"os"
	"time"

	"go.etcd.io/etcd/api/v3/v3rpc/rpctypes"
	clientv3 "go.etcd.io/etcd/client/v3"
	"go.etcd.io/etcd/client/v3/concurrency"
	"go.uber.org/zap"
)

// No lease expires during a test, so the mutex is held until it is released.
const leaseSeconds = 3600

func main() {
	client, err := clientv3.New(clientv3.Config{Endpoints: os.Args[2:], Logger: zap.NewNop()})
	if err != nil {
		log.Fatal(err)
	}
	for input := bufio.NewScanner(os.Stdin); input.Scan(); {
		for !hold(client, input) {
		}
	}
}

// Reports whether it got the lock. It revokes the lease in either case, so that no late write leaves a key behind.
func hold(client *clientv3.Client, input *bufio.Scanner) bool {
	var lease *clientv3.LeaseGrantResponse
	retry(func(ctx context.Context) (err error) {
		lease, err = client.Grant(ctx, leaseSeconds)
		return err
	})
	defer retry(func(ctx context.Context) error {
		if _, err := client.Revoke(ctx, lease.ID); !errors.Is(err, rpctypes.ErrLeaseNotFound) {
			return err
		}
		return nil
	})
	session, err := concurrency.NewSession(client, concurrency.WithLease(lease.ID))
	if err != nil {
		log.Fatal(err)
	}
	defer session.Orphan()
	mutex := concurrency.NewMutex(session, os.Args[1])
	if mutex.Lock(context.Background()) != nil {
		return false
	}
	fmt.Println(mutex.Key())
	input.Scan()
	return true
}

func retry(request func(context.Context) error) {
	for {
		ctx, cancel := context.WithTimeout(context.Background(), time.Second)
		err := request(ctx)
		cancel()
		if err == nil {
			return
		}
		time.Sleep(50 * time.Millisecond)
	}
}
