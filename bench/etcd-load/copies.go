package main

import (
	"bytes"
	"context"
	"errors"
	"fmt"
	"sync/atomic"

	clientv3 "go.etcd.io/etcd/client/v3"
)

const configMaps = "/registry/configmaps/default/"

// All names have the same length, so one can replace another in an encoded object.
func copyName(number int64) string {
	return fmt.Sprintf("copy-%09d", number)
}

// Writes copies of the ConfigMap with the number 0 into the store of an API server. Each copy gets a revision of its
// own, because Kubernetes' watches lose events that share one.
func copies(conns []*clientv3.Client) (any, error) {
	found, err := conns[0].Get(context.Background(), configMaps+copyName(0))
	if err != nil {
		return nil, err
	}
	if len(found.Kvs) == 0 {
		return nil, errors.New("there is no ConfigMap to copy")
	}
	var written atomic.Int64
	operations := make([]func() error, *clients)
	for i := range operations {
		operations[i] = func() error {
			name := copyName(int64(*first) + written.Add(1) - 1)
			value := bytes.Replace(found.Kvs[0].Value, []byte(copyName(0)), []byte(name), 1)
			_, err := conns[i%len(conns)].Put(context.Background(), configMaps+name, string(value))
			return err
		}
	}
	return closedLoop(operations)
}
