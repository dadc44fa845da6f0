package testbench

import (
	"net"
	"os"
	"path/filepath"

	"github.com/keystone-auth/keystone/api"
	"github.com/keystone-auth/keystone/client"
	"github.com/keystone-auth/keystone/internal/test/testport"
	"github.com/keystone-auth/keystone/internal/test/testprocess"
	"github.com/keystone-auth/keystone/internal/test/testproxy"
)

// StartNginx runs nginx with the file that the cluster generates, and returns its URL, which becomes the cluster's public URL.
func (c *Cluster) StartNginx() string {
	b, operator := c.b, c.Nodes[0].Operator
	_, port, _ := net.SplitHostPort(testport.Free(b))
	url := "https://localhost:" + port
	_, err := operator.ChangeSettings(b.Context(), map[string]*string{"KEYSTONE_PUBLIC_URL": &url})
	Check(b, err)
	Check(b, os.Symlink(c.Certificate.File, filepath.Join(c.Folder, "localhost.pem")))
	Check(b, os.Symlink(c.Certificate.File, filepath.Join(c.Folder, "localhost.key")))
	options := api.ProxyOptions{Proxy: "nginx", Bind: "127.0.0.1", Certificates: c.Folder, NodeCA: c.Certificate.File}
	for _, n := range c.Nodes {
		options.Nodes = append(options.Nodes, n.URL)
	}
	generated, err := operator.ProxyConfig(b.Context(), options)
	Check(b, err)

	nginx := testprocess.Start(b, testproxy.Command(b, "nginx", generated.Text))
	b.Cleanup(nginx.Kill)
	visitor, err := client.NewTrusting(url, c.Roots)
	Check(b, err)
	defer visitor.Close()
	nginx.AwaitReady(visitor)
	return url
}
