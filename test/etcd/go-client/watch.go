package main

import (
	"context"
	"log"

	clientv3 "go.etcd.io/etcd/client/v3"
)

const lastKey = "end"

type event struct {
	Revision int64  `json:"revision"`
	Key      string `json:"key"`
	Value    string `json:"value,omitempty"`
}

// Watches all keys from the first revision on. Reconnecting is left to etcd's client.
func watchAll(client *clientv3.Client) (events []event) {
	for response := range client.Watch(context.Background(), "", clientv3.WithPrefix(), clientv3.WithRev(1)) {
		if err := response.Err(); err != nil {
			log.Fatal("a watch failed: ", err)
		}
		for _, each := range response.Events {
			events = append(events, event{each.Kv.ModRevision, string(each.Kv.Key), string(each.Kv.Value)})
			if string(each.Kv.Key) == lastKey {
				return events
			}
		}
	}
	log.Fatal("a watch ended early")
	return nil
}

func endWatches(client *clientv3.Client) {
	retry(func(ctx context.Context) error {
		_, err := client.Put(ctx, lastKey, "")
		return err
	})
}
