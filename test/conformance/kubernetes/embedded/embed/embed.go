// Package embed replaces etcd's package of the same name in the tests of Kubernetes.
// A test that would run etcd inside its own process starts the program "etcd" from PATH instead.
package embed

import (
	"bufio"
	"fmt"
	"net/url"
	"os"
	"os/exec"
	"reflect"
	"strings"
	"sync"
	"sync/atomic"
	"syscall"
	"time"

	"go.etcd.io/etcd/client/pkg/v3/transport"
	"go.uber.org/zap"
)

// Config has the fields that the tests set.
type Config struct {
	Name, Dir, InitialCluster             string
	ListenPeerUrls, AdvertisePeerUrls     []url.URL
	ListenClientUrls, AdvertiseClientUrls []url.URL
	ClientTLSInfo                         transport.TLSInfo
	QuotaBackendBytes                     int64
	UnsafeNoFsync                         bool
	WatchProgressNotifyInterval           time.Duration
	ZapLoggerBuilder                      any
}

func NewConfig() *Config                  { return &Config{Name: "default"} }
func NewZapLoggerBuilder(*zap.Logger) any { return nil }

func (c *Config) InitialClusterFromName(name string) string {
	return name + "=" + c.AdvertisePeerUrls[0].String()
}

func (c *Config) flags() (flags []string) {
	for name, value := range map[string]any{
		"name":                           c.Name,
		"data-dir":                       c.Dir,
		"initial-cluster":                c.InitialCluster,
		"listen-peer-urls":               &c.ListenPeerUrls[0],
		"initial-advertise-peer-urls":    &c.AdvertisePeerUrls[0],
		"listen-client-urls":             &c.ListenClientUrls[0],
		"advertise-client-urls":          &c.AdvertiseClientUrls[0],
		"cert-file":                      c.ClientTLSInfo.CertFile,
		"key-file":                       c.ClientTLSInfo.KeyFile,
		"trusted-ca-file":                c.ClientTLSInfo.TrustedCAFile,
		"quota-backend-bytes":            c.QuotaBackendBytes,
		"unsafe-no-fsync":                c.UnsafeNoFsync,
		"watch-progress-notify-interval": c.WatchProgressNotifyInterval,
	} {
		if !reflect.ValueOf(value).IsZero() {
			flags = append(flags, fmt.Sprintf("--%s=%v", name, value))
		}
	}
	return flags
}

// Etcd is the process. It also stands for etcd's server and cluster, of which the tests ask little.
type Etcd struct {
	Server  *Etcd
	config  *Config
	command *exec.Cmd
	ready   chan struct{}
	ended   chan error
	closing atomic.Bool
}

// StartEtcd returns at once. The test decides how long it waits for ReadyNotify.
func StartEtcd(config *Config) (*Etcd, error) {
	command := exec.Command("etcd", config.flags()...)
	e := &Etcd{config: config, command: command, ready: make(chan struct{}), ended: make(chan error)}
	e.Server = e
	output, err := command.StdoutPipe()
	if err != nil {
		return nil, err
	}
	command.Stderr = command.Stdout
	if err := command.Start(); err != nil {
		return nil, err
	}
	go func() {
		announce := sync.OnceFunc(func() { close(e.ready) })
		for lines := bufio.NewScanner(output); lines.Scan(); {
			fmt.Fprintln(os.Stderr, "server:", lines.Text())
			if strings.Contains(lines.Text(), "ready to serve client requests") {
				announce()
			}
		}
		if err := command.Wait(); !e.closing.Load() {
			panic(fmt.Sprint("the server ended during the test: ", err))
		}
		close(e.ended)
	}()
	return e, nil
}

func (e *Etcd) Close() {
	e.closing.Store(true)
	_ = e.command.Process.Signal(syscall.SIGTERM) // It fails only if the test has closed the server before.
	<-e.ended
}

func (e *Etcd) Stop()                        { e.Close() }
func (e *Etcd) Err() <-chan error            { return e.ended }
func (e *Etcd) ReadyNotify() <-chan struct{} { return e.ready }
func (e *Etcd) Cluster() *Etcd               { return e }
func (e *Etcd) ClientURLs() []string         { return []string{e.config.AdvertiseClientUrls[0].String()} }
