// Package robustness runs etcd's robustness traffic and checks while members fail.
// etcd's own test reads the applied writes from etcd's log files. This one takes them from watches.
package robustness

import (
	"errors"
	"slices"
	"testing"
	"time"

	"github.com/stretchr/testify/assert"
	"github.com/stretchr/testify/require"
	"go.etcd.io/etcd/tests/v3/framework/e2e"
	"go.etcd.io/etcd/tests/v3/robustness/client"
	"go.etcd.io/etcd/tests/v3/robustness/identity"
	"go.etcd.io/etcd/tests/v3/robustness/report"
	"go.etcd.io/etcd/tests/v3/robustness/traffic"
	"go.etcd.io/etcd/tests/v3/robustness/validate"
	"go.uber.org/zap/zaptest"
)

const (
	calm = 2 * time.Second
	// An outage is long enough for an election.
	outage = 3 * time.Second
	// Two faults spare one of three members. Its watch sees every revision before it is compacted.
	faultsPerRun = 2
	// etcd gives the check the same time.
	checkTimeout = 5 * time.Minute
)

type member = e2e.EtcdProcess

type fault struct {
	// The victim is this many places after the leader.
	offset     int
	begin, end func(member) error
}

func TestMain(m *testing.M) {
	e2e.InitFlags()
	m.Run()
}

func TestKubernetes(t *testing.T)             { underFaults(t, traffic.Kubernetes) }
func TestKubernetesCreateDelete(t *testing.T) { underFaults(t, traffic.KubernetesCreateDelete) }
func TestEtcdPutDeleteLease(t *testing.T)     { underFaults(t, traffic.EtcdPutDeleteLease) }
func TestEtcdPut(t *testing.T)                { underFaults(t, traffic.EtcdPut) }
func TestEtcdDelete(t *testing.T)             { underFaults(t, traffic.EtcdDelete) }

func underFaults(t *testing.T, load traffic.Traffic) {
	kill := func(m member) error { return errors.Join(m.Kill(), m.Wait(t.Context())) }
	start := func(m member) error { return m.Start(t.Context()) }
	for name, f := range map[string]fault{
		"KillLeader":    {0, kill, start},
		"KillFollower":  {1, kill, start},
		"PauseLeader":   {0, member.Pause, member.Resume},
		"RestartLeader": {0, member.Stop, start},
	} {
		t.Run(name, func(t *testing.T) {
			reports, observed := record(t, load, f)
			check(t, validate.Config{ExpectRevisionUnique: load.ExpectUniqueRevision()}, reports, observed)
		})
	}
}

// record returns what the clients of the traffic saw, and what a watch of all keys saw at each member.
func record(t *testing.T, load traffic.Traffic, f fault) (reports, observed []report.ClientReport) {
	ctx, log := t.Context(), zaptest.NewLogger(t)
	cluster, err := e2e.NewEtcdProcessCluster(ctx, t, e2e.WithWatchProcessNotifyInterval(100*time.Millisecond))
	require.NoError(t, err)
	defer cluster.Kill()

	begun, ids := time.Now(), identity.NewIDProvider()
	clients, observers := client.NewSet(ids, begun), client.NewSet(ids, begun)
	defer clients.Close()
	defer observers.Close()
	lastRevision, observing := make(chan int64, 1), make(chan error, 1)
	go func() {
		observing <- client.CollectClusterWatchEvents(ctx, client.CollectClusterWatchEventsParam{
			Lg: log, Endpoints: cluster.EndpointsGRPC(), MaxRevisionChan: lastRevision, ClientSet: observers,
		})
	}()
	injected := make(chan report.FailpointInjection, 1)
	go func() {
		defer close(injected)
		inject(t, cluster, f)
		injected <- report.FailpointInjection{Start: calm, End: time.Since(begun) - calm}
	}()

	profile := traffic.Profile{
		KeyValue: &traffic.KeyValueMedium, Watch: &traffic.WatchDefault, Compaction: &traffic.CompactionDefault,
	}
	reports = traffic.SimulateTraffic(ctx, t, log, cluster, profile, load, injected, clients)
	lastRevision <- report.OperationsMaxRevision(reports)
	require.NoError(t, <-observing)
	assert.NoError(t, client.CheckEndOfTestHashKV(ctx, cluster))
	return reports, observers.Reports()
}

func inject(t *testing.T, cluster *e2e.EtcdProcessCluster, f fault) {
	time.Sleep(calm)
	for range faultsPerRun {
		victim := cluster.Procs[(cluster.WaitLeader(t)+f.offset)%len(cluster.Procs)]
		assert.NoError(t, f.begin(victim))
		time.Sleep(outage)
		assert.NoError(t, f.end(victim))
		time.Sleep(calm)
	}
}

func check(t *testing.T, config validate.Config, reports, observed []report.ClientReport) {
	log := zaptest.NewLogger(t)
	changes, err := history(observed)
	require.NoError(t, err)

	requests := validate.ValidateAndReturnVisualize(log, config, settle(reports, changes), nil, checkTimeout)
	assert.Equal(t, validate.Success, requests.Linearization.Status, requests.Error())

	replay := replayable(slices.Concat(reports, observed), changes)
	reads := validate.ValidateAndReturnVisualize(log, config, replay, changes, checkTimeout)
	assert.Equal(t, validate.Success, reads.Watch.Status, reads.Error())
	assert.Equal(t, validate.Success, reads.Serializable.Status, reads.Error())
}
