package importfile

import (
	"context"
	"errors"
	"io"
	"runtime/debug"
	"time"

	"github.com/keystone-auth/keystone/api"
	"github.com/keystone-auth/keystone/internal/run/confined"
)

// All parsers run in a helper process. The helper asks its parent for the file's bytes, and sends it one batch at a
// time.

const helperName = "import"

func init() { confined.Register(helperName, helperFunctions) }

// File is a file that was read once and can be imported.
type File struct {
	helper  *confined.Helper
	content *io.SectionReader
	opened  openResult
}

// The arguments and results of the helper's functions.
type (
	openRequest struct {
		Size    int64
		Options Options
	}
	openResult struct {
		Rows    int
		Refusal *Error
	}
	importRequest struct {
		Run        Run
		WantsNotes bool
	}
	importResult struct {
		Report  api.ImportFileReport
		Refusal *Error
	}
	usersRequest struct{ Source, After string }
	progress     struct {
		Kind string
		Done int
	}
)

// Open detects the format of a file, and checks all of it. The caller must close the file.
func Open(ctx context.Context, content io.ReaderAt, size int64, o Options) (*File, error) {
	memory, patience := confined.Memory(), time.Minute+time.Duration(size>>20)*10*time.Second
	if o.MaxBytes == 0 { // the command line accepts millions of rows, and must remember each name
		memory += 8 * size
	}

	helper, err := confined.Start(ctx, helperName, memory)
	if err != nil {
		return nil, err
	}

	f := &File{helper: helper, content: io.NewSectionReader(content, 0, size)}
	err = helper.Do(ctx, confined.Call{
		Function: "open",
		In:       openRequest{size, o},
		Out:      &f.opened,
		Time:     patience,
		Offers:   confined.Functions{"read": confined.Offer(f.readBlock)},
	})
	if err != nil {
		f.Close()
		return nil, helperError(f.opened.Refusal, err)
	}
	return f, nil
}

// Close ends the helper process.
func (f *File) Close() { f.helper.Close() }

// Rows counts the roles, groups, people and clients of the file.
func (f *File) Rows() int { return f.opened.Rows }

// Import sends the file to the cluster. After an error, the report describes what was done until then.
func (f *File) Import(ctx context.Context, to Cluster, o Run) (api.ImportFileReport, error) {
	var out importResult
	err := f.helper.Do(ctx, confined.Call{
		Function: "import",
		In:       importRequest{o, o.Note != nil},
		Out:      &out,
		Offers: confined.Functions{
			"read":   confined.Offer(f.readBlock),
			"cursor": confined.Offer(func(source string) (string, error) { return to.Cursor(ctx, source) }),
			"forget": confined.Offer(func(source string) (any, error) { return nil, to.Forget(ctx, source) }),
			"note":   confined.Offer(func(n api.ImportFileNote) (any, error) { return nil, o.Note(n) }),
			"users":  confined.Offer(func(r usersRequest) (api.ImportedRows, error) { return to.Users(ctx, r.Source, r.After) }),
			"batch": confined.Offer(func(r api.ImportRequest) (api.ImportResponse, error) {
				if err := ctx.Err(); err != nil {
					return api.ImportResponse{}, err
				}
				return to.Import(ctx, r)
			}),
			"progress": confined.Offer(func(p progress) (any, error) {
				if o.Progress != nil {
					o.Progress(p.Kind, p.Done)
				}
				return nil, nil
			}),
		},
	})
	return out.Report, helperError(out.Refusal, err)
}

func helperError(refusal *Error, err error) error {
	if refusal != nil {
		return refusal
	}
	if limit := new(confined.LimitError); errors.As(err, &limit) {
		return &Error{Reason: "the file " + limit.Error() + ": split it into smaller files, or save it as CSV"}
	}
	return err
}

const blockSize = 256 << 10

func (f *File) readBlock(offset int64) ([]byte, error) {
	return io.ReadAll(io.NewSectionReader(f.content, offset, blockSize))
}

func helperFunctions(peer *confined.Peer) confined.Functions {
	debug.SetGCPercent(400) // nearly all that a parser allocates is garbage, and the memory limit still holds

	parent := &parentProcess{peer: peer}
	var file *parsedFile
	return confined.Functions{
		"open": confined.Offer(func(r openRequest) (out openResult, err error) {
			if file, err = parseFile(parent, r.Size, r.Options); err != nil {
				out.Refusal, _ = errors.AsType[*Error](err)
				return out, err
			}
			return openResult{Rows: file.Rows()}, nil
		}),
		"import": confined.Offer(func(r importRequest) (out importResult, err error) {
			r.Run.Progress = parent.showProgress
			if r.WantsNotes {
				r.Run.Note = parent.keepNote
			}
			out.Report, err = file.Import(context.Background(), parent, r.Run)
			out.Refusal, _ = errors.AsType[*Error](err)
			return out, err
		}),
	}
}

// parentProcess gives the helper access to the file and the Cluster, by calling the parent process.
type parentProcess struct {
	peer    *confined.Peer
	block   []byte // the part of the file that was read last
	blockAt int64
}

func (p *parentProcess) ReadAt(into []byte, offset int64) (n int, err error) {
	for n < len(into) {
		at := offset + int64(n)
		if at < p.blockAt || at >= p.blockAt+int64(len(p.block)) {
			p.blockAt = at
			if p.block, err = confined.Ask[[]byte](p.peer, "read", at); err != nil {
				return n, err
			}
			if len(p.block) == 0 {
				return n, io.EOF
			}
		}

		n += copy(into[n:], p.block[at-p.blockAt:])
	}
	return n, nil
}

func (p *parentProcess) Cursor(_ context.Context, source string) (string, error) {
	return confined.Ask[string](p.peer, "cursor", source)
}

func (p *parentProcess) Forget(_ context.Context, source string) error {
	_, err := confined.Ask[any](p.peer, "forget", source)
	return err
}

func (p *parentProcess) Import(_ context.Context, r api.ImportRequest) (api.ImportResponse, error) {
	return confined.Ask[api.ImportResponse](p.peer, "batch", r)
}

func (p *parentProcess) Users(_ context.Context, source, after string) (api.ImportedRows, error) {
	return confined.Ask[api.ImportedRows](p.peer, "users", usersRequest{source, after})
}

func (p *parentProcess) keepNote(n api.ImportFileNote) error {
	_, err := confined.Ask[any](p.peer, "note", n)
	return err
}

func (p *parentProcess) showProgress(kind string, done int) {
	_, _ = confined.Ask[any](p.peer, "progress", progress{kind, done}) // the next batch would get the same error
}
