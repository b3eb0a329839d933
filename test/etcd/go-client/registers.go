package main

import (
	"context"
	"fmt"
	"math/rand"
	"strings"
	"time"

	clientv3 "go.etcd.io/etcd/client/v3"
)

// See test/simulation/linearizability/format.md.
type operation struct {
	Op           string  `json:"op"`
	Key          string  `json:"key"`
	Value        string  `json:"value,omitempty"`
	PrevRevision *int64  `json:"prevRevision,omitempty"`
	Outcome      string  `json:"outcome"`
	Result       *result `json:"result,omitempty"`
	Code         string  `json:"code,omitempty"`
	Client       int     `json:"client"`
	Member       string  `json:"member"`
	InvokeNs     int64   `json:"invokeNs"`
	ReturnNs     int64   `json:"returnNs"`
}

type result struct {
	Is       string `json:"is"`
	Value    string `json:"value,omitempty"`
	Revision int64  `json:"revision,omitempty"`
}

var (
	kinds     = []string{"read", "read", "read", "write", "write", "cas", "cas", "delete"}
	startTime = time.Now()
)

// Sends random requests for a few keys, one at a time.
func useRegisters(client *clientv3.Client, id int) (history []operation) {
	revisions := map[string]int64{}
	for !stopping.Load() {
		op := operation{Op: kinds[rand.Intn(len(kinds))], Key: fmt.Sprint("key-", rand.Intn(8)), Client: id}
		op.Member = strings.Join(client.Endpoints(), ",")
		if op.Op == "write" || op.Op == "cas" {
			op.Value = fmt.Sprint(id, "-", len(history))
		}
		if revision := revisions[op.Key]; op.Op == "cas" {
			op.PrevRevision = &revision
		}
		op.InvokeNs = time.Since(startTime).Nanoseconds()
		got, err := send(client, op)
		op.ReturnNs = time.Since(startTime).Nanoseconds()
		switch {
		case err == nil:
			op.Outcome, op.Result = "ok", &got
			revisions[op.Key] = got.Revision
		case op.Op == "read":
			op.Outcome, op.Code = "fail", err.Error()
		default:
			op.Outcome, op.Code = "unknown", err.Error()
		}
		if got.Is == "written" {
			writes.Add(1)
		}
		history = append(history, op)
		// Each unknown outcome makes the checker's search longer, so slow down after an error.
		if err != nil {
			time.Sleep(200 * time.Millisecond)
		}
		time.Sleep(time.Duration(rand.Intn(10)) * time.Millisecond)
	}
	return history
}

func request(op operation) clientv3.Op {
	switch op.Op {
	case "read":
		return clientv3.OpGet(op.Key)
	case "write":
		return clientv3.OpPut(op.Key, op.Value)
	case "delete":
		return clientv3.OpDelete(op.Key)
	}
	unchanged := clientv3.Compare(clientv3.ModRevision(op.Key), "=", *op.PrevRevision)
	return clientv3.OpTxn([]clientv3.Cmp{unchanged}, []clientv3.Op{clientv3.OpPut(op.Key, op.Value)}, nil)
}

func send(client *clientv3.Client, op operation) (result, error) {
	ctx, cancel := context.WithTimeout(context.Background(), requestTimeout)
	defer cancel()
	response, err := client.Do(ctx, request(op))
	switch {
	case err != nil:
		return result{}, err
	case op.Op == "read" && len(response.Get().Kvs) > 0:
		found := response.Get().Kvs[0]
		return result{Is: "value", Value: string(found.Value), Revision: found.ModRevision}, nil
	case op.Op == "write":
		return result{Is: "written", Revision: response.Put().Header.Revision}, nil
	case op.Op == "delete" && response.Del().Deleted > 0:
		return result{Is: "written", Revision: response.Del().Header.Revision}, nil
	case op.Op == "cas" && response.Txn().Succeeded:
		return result{Is: "written", Revision: response.Txn().Header.Revision}, nil
	case op.Op == "cas":
		return result{Is: "refused"}, nil
	}
	return result{Is: "absent"}, nil
}
