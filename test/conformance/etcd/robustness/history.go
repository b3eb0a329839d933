package robustness

import (
	"fmt"
	"reflect"

	"github.com/anishathalye/porcupine"
	"go.etcd.io/etcd/tests/v3/robustness/model"
	"go.etcd.io/etcd/tests/v3/robustness/report"
)

// history makes one transaction of the changes of each revision, as the observers saw them. It takes
// the place of etcd's own log. All observers must have seen the same, and no revision may be missing.
func history(observed []report.ClientReport) (changes []model.EtcdRequest, err error) {
	seen := map[int64][]model.EtcdOperation{}
	for _, r := range observed {
		for _, watch := range r.Watch {
			for _, resp := range watch.Responses {
				part := map[int64][]model.EtcdOperation{}
				for _, e := range resp.Events {
					op := model.EtcdOperation{Type: e.Type}
					if e.Type == model.DeleteOperation {
						op.Delete.Key = e.Key
					} else {
						op.Put = model.PutOptions{Key: e.Key, Value: e.Value}
					}
					part[e.Revision] = append(part[e.Revision], op)
				}
				for revision, ops := range part {
					if old, ok := seen[revision]; ok && !reflect.DeepEqual(old, ops) {
						return nil, fmt.Errorf("two watches saw revision %d differently: %v and %v", revision, old, ops)
					}
					seen[revision] = ops
				}
			}
		}
	}
	for revision := int64(2); len(changes) < len(seen); revision++ {
		ops, ok := seen[revision]
		if !ok {
			return nil, fmt.Errorf("no watch of all keys saw revision %d", revision)
		}
		changes = append(changes, model.EtcdRequest{Type: model.Txn, Txn: &model.TxnRequest{OperationsOnSuccess: ops}})
	}
	return changes, nil
}

// replayable keeps the watches and the reads of old revisions, and puts the changes before them, one
// after the other. The library checks watches only when the requests are linearizable, and these are.
func replayable(reports []report.ClientReport, changes []model.EtcdRequest) []report.ClientReport {
	last := int64(len(changes) + 1)
	writer := report.ClientReport{ClientID: unusedID(reports)}
	add := func(request model.EtcdRequest, response model.MaybeEtcdResponse) {
		now := int64(2*len(writer.KeyValue) + 1)
		writer.KeyValue = append(writer.KeyValue, porcupine.Operation{
			ClientId: writer.ClientID, Input: request, Call: now, Output: response, Return: now + 1,
		})
	}
	add(model.EtcdRequest{Type: model.Range, Range: &model.RangeRequest{RangeOptions: model.RangeOptions{Start: "key"}}},
		model.MaybeEtcdResponse{EtcdResponse: model.EtcdResponse{Range: &model.RangeResponse{KVs: []model.KeyValue{}}, Revision: 1}})
	for i, change := range changes {
		add(change, model.MaybeEtcdResponse{Persisted: true, PersistedRevision: int64(i + 2)})
	}

	result := []report.ClientReport{writer}
	for _, r := range reports {
		reads := []porcupine.Operation{}
		for _, op := range r.KeyValue {
			request, response := op.Input.(model.EtcdRequest), op.Output.(model.MaybeEtcdResponse)
			if request.Type != model.Range || request.Range.Revision == 0 || response.Range == nil {
				continue
			}
			response.Revision = last
			op.Output = response
			op.Call += 2*last + 2
			op.Return += 2*last + 2
			reads = append(reads, op)
		}
		result = append(result, report.ClientReport{ClientID: r.ClientID, KeyValue: reads, Watch: r.Watch})
	}
	return result
}
