package config

import (
	"cmp"
	"net"
	"strconv"
	"strings"

	"github.com/keystone-auth/keystone/internal/ops/authority"
)

// MaxNodesOnMachine is the highest value of KEYSTONE_NODES_ON_MACHINE.
const MaxNodesOnMachine = 9

func nodesOnMachine() Setting {
	return Setting{
		Env:  "KEYSTONE_NODES_ON_MACHINE",
		Std:  "1",
		Doc:  "number of nodes that run on this machine. Nodes without a memory limit share half of the machine's memory",
		Want: "a whole number from 1 to 9",
		Set: func(c *Config, v string) (err error) {
			c.NodesOnMachine, err = strconv.ParseUint(v, 10, 8)
			return cmp.Or(err, refuse(c.NodesOnMachine < 1 || c.NodesOnMachine > MaxNodesOnMachine))
		},
	}
}

func publishedPorts() Setting {
	return Setting{
		Env:  "KEYSTONE_PUBLISHED_PORTS",
		list: true,
		Doc:  "ports under which a container's API, LDAP and RADIUS ports are published, as [IP:]OUTSIDE:INSIDE, comma-separated. Keystone uses them in the addresses that it shows",
		Want: "a list such as 127.0.0.1:8001:8000,10636:636",
		Set: func(c *Config, v string) error {
			c.Node.Published = authority.PublishedPorts{}
			for item := range strings.SplitSeq(v, ",") {
				item = strings.TrimSpace(item)
				if strings.Count(item, ":") == 1 {
					item = ":" + item
				}

				last := strings.LastIndex(item, ":")
				outside, inside := item[:max(last, 0)], item[last+1:]
				host, port, err := net.SplitHostPort(outside)
				if err != nil || !isPort(port) || !isPort(inside) || (host != "" && net.ParseIP(host) == nil) {
					return errForm
				}

				c.Node.Published[inside] = outside
			}
			return nil
		},
	}
}

func isPort(text string) bool {
	_, err := strconv.ParseUint(text, 10, 16)
	return err == nil && text[0] != '0'
}
