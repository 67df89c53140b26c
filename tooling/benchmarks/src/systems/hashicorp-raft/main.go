// Runs one of three hashicorp/raft processes, with its log in BoltDB. It follows the protocol of embedded.ts.
package main

import (
	"bufio"
	"encoding/json"
	"fmt"
	"io"
	"math"
	"os"
	"path/filepath"
	"reflect"
	"sync"
	"sync/atomic"
	"time"

	"github.com/hashicorp/raft"
	raftboltdb "github.com/hashicorp/raft-boltdb"
)

// The latency histogram buckets, as in distribution.ts.
const (
	step    = 1.02
	firstMs = 0.05
)

type place struct {
	Index     int
	Ports     []int
	Directory string
}

type task struct {
	InFlight, Bytes, WarmMs, Ms int
}

type figures struct {
	Operations int     `json:"operations"`
	Ms         float64 `json:"ms"`
	Steps      []int   `json:"steps"`
	CpuMs      float64 `json:"cpuMs"`
	OwnCpuMs   float64 `json:"ownCpuMs"`
}

// A state machine that counts commands, like that of the other systems.
type counter struct{ count uint64 }

func (c *counter) Apply(*raft.Log) interface{}         { c.count++; return c.count }
func (c *counter) Snapshot() (raft.FSMSnapshot, error) { return nil, io.EOF }
func (c *counter) Restore(state io.ReadCloser) error   { return state.Close() }

func must(err error) {
	if err != nil {
		fmt.Fprintln(os.Stderr, err)
		os.Exit(1)
	}
}

func say(what interface{}) {
	line, err := json.Marshal(what)
	must(err)
	fmt.Println(string(line))
}

func start(p place) *raft.Raft {
	must(os.MkdirAll(p.Directory, 0o700))
	address := func(i int) string { return fmt.Sprintf("127.0.0.1:%d", p.Ports[i]) }
	config := raft.DefaultConfig()
	config.LocalID = raft.ServerID(address(p.Index))
	config.LogOutput = io.Discard
	config.LogLevel = "ERROR"
	// The maximum that the library allows, so that it sends and stores larger batches.
	config.MaxAppendEntries = 1024
	// This option lets the leader fill those batches. Release 1.1.2 lacks it.
	if option := reflect.ValueOf(config).Elem().FieldByName("BatchApplyCh"); option.IsValid() {
		option.SetBool(true)
	}
	config.SnapshotThreshold = math.MaxUint64
	store, err := raftboltdb.NewBoltStore(filepath.Join(p.Directory, "log"))
	must(err)
	transport, err := raft.NewTCPTransport(address(p.Index), nil, 3, 10*time.Second, io.Discard)
	must(err)
	node, err := raft.NewRaft(config, &counter{}, store, store, raft.NewDiscardSnapshotStore(), transport)
	must(err)
	if p.Index == 0 {
		members := raft.Configuration{}
		for i := range p.Ports {
			id := address(i)
			members.Servers = append(members.Servers, raft.Server{ID: raft.ServerID(id), Address: raft.ServerAddress(id)})
		}
		must(node.BootstrapCluster(members).Error())
	}
	for node.Leader() == "" {
		time.Sleep(10 * time.Millisecond)
	}
	return node
}

// Keeps the requested number of commands in flight, and counts the responses after the warm-up.
func load(node *raft.Raft, t task) figures {
	command := make([]byte, t.Bytes)
	var counting, over int32
	var mutex sync.Mutex
	var all figures
	var workers sync.WaitGroup
	for i := 0; i < t.InFlight; i++ {
		workers.Add(1)
		go func() {
			defer workers.Done()
			steps := []int{}
			operations := 0
			for atomic.LoadInt32(&over) == 0 {
				began := time.Now()
				must(node.Apply(command, 0).Error())
				if atomic.LoadInt32(&counting) == 0 {
					continue
				}
				ms := float64(time.Since(began)) / float64(time.Millisecond)
				at := int(math.Max(0, math.Ceil(math.Log(ms/firstMs)/math.Log(step))))
				for len(steps) <= at {
					steps = append(steps, 0)
				}
				steps[at]++
				operations++
			}
			mutex.Lock()
			defer mutex.Unlock()
			all.Operations += operations
			for len(all.Steps) < len(steps) {
				all.Steps = append(all.Steps, 0)
			}
			for at, count := range steps {
				all.Steps[at] += count
			}
		}()
	}
	time.Sleep(time.Duration(t.WarmMs) * time.Millisecond)
	say(struct{}{})
	began := time.Now()
	atomic.StoreInt32(&counting, 1)
	time.Sleep(time.Duration(t.Ms) * time.Millisecond)
	atomic.StoreInt32(&counting, 0)
	all.Ms = float64(time.Since(began)) / float64(time.Millisecond)
	say(struct{}{})
	atomic.StoreInt32(&over, 1)
	workers.Wait()
	return all
}

func main() {
	var p place
	must(json.Unmarshal([]byte(os.Args[1]), &p))
	node := start(p)
	say(map[string]bool{"leads": node.State() == raft.Leader})
	lines := bufio.NewScanner(os.Stdin)
	for lines.Scan() {
		var t task
		must(json.Unmarshal(lines.Bytes(), &t))
		say(load(node, t))
	}
}
