#!/bin/sh
# Prints the manifest of a pod for commands that need a stopped node, such as "keystone cluster recover". It changes nothing.
# See docs/run/recover.md.
#
#   maintenance-pod.sh keystone-1 [KUBECTL FLAGS] | kubectl create -f -
#
# The pod is derived from the installed StatefulSet, so it has the same image, settings and user, with or without Helm.
# It has the node's name, so the two can't run at once. It has no labels, so no Service sends requests to it.
set -eu

case ${1:-} in
[a-z0-9]*-[0-9] | [a-z0-9]*-[0-9][0-9]) ;;
*)
  echo "Name the pod whose volume you need, as in: $0 keystone-1" >&2
  exit 2
  ;;
esac
pod=$1
shift

# The image has no sleep, so the pod waits for a node that never starts.
kubectl patch statefulset "${pod%-*}" "$@" --dry-run=client --output yaml --type json --patch "
- {op: replace, path: /apiVersion, value: v1}
- {op: replace, path: /kind, value: Pod}
- {op: remove, path: /status}
- {op: replace, path: /spec/template/metadata, value: {name: $pod}}
- {op: move, from: /metadata/namespace, path: /spec/template/metadata/namespace}
- {op: move, from: /spec/template/metadata, path: /metadata}
- {op: move, from: /spec/template/spec, path: /spec}
- {op: add, path: /spec/restartPolicy, value: Never}
- {op: add, path: /spec/volumes/-, value: {name: data, persistentVolumeClaim: {claimName: data-$pod}}}
- {op: add, path: /spec/containers/0/args, value: [health, --wait, 24h]}
- {op: remove, path: /spec/containers/0/startupProbe}
- {op: remove, path: /spec/containers/0/livenessProbe}
- {op: remove, path: /spec/containers/0/readinessProbe}
"
