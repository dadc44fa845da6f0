// Package docs holds the documentation, so that each node can show it to people without internet access.
package docs

import "embed"

// Files are the pages, as they lie in this folder, with their pictures.
//
//go:embed *.md connect examples images integrations move people performance reference releases run sites start
var Files embed.FS
