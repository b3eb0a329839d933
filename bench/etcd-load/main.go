// Loads etcd in the ways that its own benchmark tool does not know, with etcd's own client. It runs one job and prints
// the result as JSON. bench/load does the same to synod.
package main

import (
	"encoding/json"
	"flag"
	"fmt"
	"os"
	"strings"

	clientv3 "go.etcd.io/etcd/client/v3"
)

var (
	endpoints   = flag.String("endpoints", "", "client URLs, separated by commas; the connections are distributed over them")
	connections = flag.Int("connections", 1, "number of connections")
	clients     = flag.Int("clients", 1, "number of clients, distributed over the connections")
	total       = flag.Int("total", 1000, "number of operations of all clients together")
	valueBytes  = flag.Int("value-bytes", 256, "size of a value, at least 8")
	keys        = flag.Int("keys", 1, "number of keys to fill the store with, of watched prefixes, or of locks")
	keyBytes    = flag.Int("key-bytes", 40, "size of a key, for the fill job")
	watchers    = flag.Int("watchers", 1, "number of watchers of each prefix")
	durationMs  = flag.Float64("duration-ms", 1000, "length of the flood job, and of the lock job and its warm-up")
	rate        = flag.Float64("rate", 100, "puts per second, for the watch job")
)

func main() {
	flag.Parse()
	jobs := map[string]func([]*clientv3.Client) (any, error){
		"fill": fill, "flood": flood, "lock": locks, "transaction": transactions, "watch": watch,
	}
	job, known := jobs[flag.Arg(0)]
	if !known {
		fail(fmt.Errorf("unknown job %q", flag.Arg(0)))
	}
	conns, err := connect()
	if err != nil {
		fail(err)
	}
	result, err := job(conns)
	if err != nil {
		fail(err)
	}
	_ = json.NewEncoder(os.Stdout).Encode(result)
}

func connect() ([]*clientv3.Client, error) {
	urls := strings.Split(*endpoints, ",")
	conns := make([]*clientv3.Client, *connections)
	for i := range conns {
		conn, err := clientv3.New(clientv3.Config{Endpoints: []string{urls[i%len(urls)]}})
		if err != nil {
			return nil, err
		}
		conns[i] = conn
	}
	return conns, nil
}

func fail(err error) {
	fmt.Fprintln(os.Stderr, err)
	os.Exit(1)
}
