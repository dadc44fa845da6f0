package applyfile

import (
	"context"
	"errors"
	"time"

	"github.com/keystone-auth/keystone/internal/run/confined"
)

// YAML can need a hundred times its size in memory, so a helper process parses it. The helper asks its parent for each secret.

const helperName = "apply"

func init() { confined.Register(helperName, helperFunctions) }

// Read is Parse with limits on memory and time.
func Read(ctx context.Context, name string, text []byte, secrets Secrets) (*File, error) {
	if secrets.LeaveOut {
		return secretlessDialect.read(ctx, name, text, secrets)
	}
	return configurationDialect.read(ctx, name, text, secrets)
}

func (d dialect) read(ctx context.Context, name string, text []byte, secrets Secrets) (*File, error) {
	var doc document
	err := confined.Run(ctx, helperName, confined.Call{
		Function: string(d),
		In:       text,
		Out:      &doc,
		Time:     time.Minute,
		Offers: confined.Functions{
			"env":        confined.Offer(func(name string) ([]byte, error) { return []byte(secrets.Env(name)), nil }),
			"secret":     offerFiles(secrets.File, secretLimit),
			"attachment": offerFiles(secrets.Attachment, attachmentLimit),
		},
	})
	if limit := new(confined.LimitError); errors.As(err, &limit) {
		return nil, &Problems{name, []Problem{{Message: limit.Error() + ": split it into smaller files"}}}
	}
	if err != nil {
		return nil, err
	}
	return doc.file(name)
}

// referredFile is the parent's answer about a file that the configuration refers to.
type referredFile struct {
	Content []byte
	Problem unreadableError
}

// unreadableError is an error that the function unreadable has already described.
type unreadableError string

func (e unreadableError) Error() string { return string(e) }

func offerFiles(read func(path string) ([]byte, error), limit string) confined.Function {
	return confined.Offer(func(path string) (referredFile, error) {
		content, err := read(path)
		if err != nil {
			return referredFile{Problem: unreadableError(unreadable(err, limit))}, nil
		}
		return referredFile{Content: content}, nil
	})
}

func helperFunctions(parent *confined.Peer) confined.Functions {
	files := func(function string) func(string) ([]byte, error) {
		return func(path string) ([]byte, error) {
			file, err := confined.Ask[referredFile](parent, function, path)
			if file.Problem != "" {
				return nil, file.Problem
			}
			return file.Content, err
		}
	}

	secrets := Secrets{File: files("secret"), Attachment: files("attachment"), Env: func(name string) string {
		value, _ := confined.Ask[[]byte](parent, "env", name) // an empty secret is refused
		return string(value)
	}}

	functions := confined.Functions{}
	for _, kind := range []dialect{configurationDialect, secretlessDialect, seedDialect} {
		functions[string(kind)] = confined.Offer(func(text []byte) (document, error) {
			doc := decodeDocument(text, secrets, kind)
			_, _ = doc.file("") // the parent repeats this step, so it must fit into the limits too
			return doc, nil
		})
	}
	return functions
}
