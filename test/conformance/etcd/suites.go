//go:build pin

// Package etcd makes "go mod tidy" keep the suites, and what their tests import.
package etcd

import (
	_ "go.etcd.io/etcd/tests/v3/common"
	_ "go.etcd.io/etcd/tests/v3/e2e"
)
