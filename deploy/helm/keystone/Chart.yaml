apiVersion: v2
name: keystone
description: Authentication and authorization for services, as a cluster of three nodes without a database
type: application
version: 0.13.0
appVersion: "0.13.0"
home: https://github.com/keystone-auth/keystone
