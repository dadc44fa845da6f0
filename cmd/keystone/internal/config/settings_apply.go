package config

import (
	"strconv"
	"strings"
)

func applyFile() Setting {
	return Setting{
		Env: "KEYSTONE_APPLY", Doc: "configuration file that the node applies at each start, like keystone apply. Give all nodes the same file (default: none)",
		Set: text(func(c *Config) *string { return &c.Node.ApplyFile }, nil),
	}
}

func applyPrune() Setting {
	return Setting{
		Env: "KEYSTONE_APPLY_PRUNE", Std: "false", Doc: "whether to delete the clients, roles and other objects that the file in KEYSTONE_APPLY does not list, like keystone apply --prune",
		Want: "true or false",
		Set: func(c *Config, v string) (err error) {
			c.Node.ApplyPrune, err = strconv.ParseBool(strings.ToLower(v))
			return err
		},
	}
}
