package robustness

import (
	"math"
	"slices"

	"github.com/anishathalye/porcupine"
	"go.etcd.io/etcd/tests/v3/robustness/model"
	"go.etcd.io/etcd/tests/v3/robustness/report"
)

// settle finds out by the history what became of the writes that got no answer. A write that fits no
// revision had no effect and is dropped; one that alone fits a revision is given it. With many such
// writes left open, the check of linearizability would have too many orders to try.
func settle(reports []report.ClientReport, changes []model.EtcdRequest) []report.ClientReport {
	open := map[int64][]model.EtcdOperation{} // revisions that no answered write accounts for
	for i, change := range changes {
		open[int64(i+2)] = change.Txn.OperationsOnSuccess
	}
	fitting := map[int64]int{} // how many requests may have made an open revision
	answers := map[int64]int64{}
	newID := unusedID(reports)
	for _, r := range reports {
		for _, op := range r.KeyValue {
			request, response := op.Input.(model.EtcdRequest), op.Output.(model.MaybeEtcdResponse)
			revision := response.Revision
			if response.Error != "" || revision <= 0 {
				continue
			}
			if old, ok := answers[revision]; !ok || op.Return < old {
				answers[revision] = op.Return
			}
			if request.Type == model.LeaseRevoke && fits(request, open[revision]) {
				fitting[revision]++ // it may also have found no key and tell another's revision
			} else if changed(request, response) {
				delete(open, revision)
			}
		}
	}
	fit := func(request model.EtcdRequest) (revisions []int64) {
		for revision, ops := range open {
			if fits(request, ops) {
				revisions = append(revisions, revision)
			}
		}
		return revisions
	}
	unanswered := func(op porcupine.Operation) bool {
		request := op.Input.(model.EtcdRequest)
		return op.Output.(model.MaybeEtcdResponse).Error != "" && !request.IsRead() &&
			(request.Type == model.Txn || request.Type == model.LeaseRevoke || request.Type == model.LeaseGrant)
	}
	for _, r := range reports {
		for _, op := range r.KeyValue {
			if unanswered(op) {
				for _, revision := range fit(op.Input.(model.EtcdRequest)) {
					fitting[revision]++
				}
			}
		}
	}

	result := []report.ClientReport{}
	for _, r := range reports {
		kept := []porcupine.Operation{}
		for _, op := range r.KeyValue {
			if !unanswered(op) {
				kept = append(kept, op)
				continue
			}
			revisions := fit(op.Input.(model.EtcdRequest))
			if len(revisions) == 0 {
				continue
			}
			if len(revisions) > 1 || fitting[revisions[0]] > 1 {
				kept = append(kept, op)
				continue
			}
			// It happened before anybody was told this revision or a later one. That may be after its
			// client went on, so it becomes the only request of a client of its own.
			op.Output = model.MaybeEtcdResponse{Persisted: true, PersistedRevision: revisions[0]}
			op.Return = math.MaxInt64
			for revision, answer := range answers {
				if revision >= revisions[0] {
					op.Return = min(op.Return, answer)
				}
			}
			op.ClientId = newID
			result = append(result, report.ClientReport{ClientID: newID, KeyValue: []porcupine.Operation{op}})
			newID++
		}
		result = append(result, report.ClientReport{ClientID: r.ClientID, KeyValue: kept, Watch: r.Watch})
	}
	return result
}

func unusedID(reports []report.ClientReport) (id int) {
	for _, r := range reports {
		id = max(id, r.ClientID+1)
		for _, op := range r.KeyValue {
			id = max(id, op.ClientId+1)
		}
	}
	return id
}

// changed tells whether an answered transaction made a revision.
func changed(request model.EtcdRequest, response model.MaybeEtcdResponse) bool {
	if request.Type != model.Txn || response.Txn == nil {
		return false
	}
	ops := request.Txn.OperationsOnSuccess
	if response.Txn.Failure {
		ops = request.Txn.OperationsOnFailure
	}
	for i, op := range ops {
		if op.Type == model.PutOperation || response.Txn.Results[i].Deleted > 0 {
			return true
		}
	}
	return false
}

// fits tells whether a request can have made exactly these changes.
func fits(request model.EtcdRequest, changes []model.EtcdOperation) bool {
	if len(changes) == 0 {
		return false
	}
	if request.Type == model.LeaseRevoke {
		return !slices.ContainsFunc(changes, func(op model.EtcdOperation) bool { return op.Type != model.DeleteOperation })
	}
	if request.Type != model.Txn {
		return false
	}
	return slices.ContainsFunc([][]model.EtcdOperation{request.Txn.OperationsOnSuccess, request.Txn.OperationsOnFailure},
		func(branch []model.EtcdOperation) bool {
			rest := changes
			for _, op := range branch {
				same := len(rest) > 0 && op.Type == rest[0].Type && op.Delete == rest[0].Delete &&
					op.Put.Key == rest[0].Put.Key && op.Put.Value == rest[0].Put.Value
				if same {
					rest = rest[1:]
				} else if op.Type == model.PutOperation {
					return false
				}
			}
			return len(rest) == 0
		})
}
