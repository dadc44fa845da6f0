// Package containers runs the commands of the manual's pages on Docker Compose and Kubernetes, for `make check-containers`.
//
// It uses only the Docker engine in CHECK_DOCKER_HOST and the cluster in CHECK_KUBE_CONTEXT, and skips the page whose variable
// is empty. Each test works in a new project or namespace, and removes it afterwards.
//
// The Docker engine must run on this machine, and the ports on the Compose page and of ldap-radius.yml must be free.
package containers
