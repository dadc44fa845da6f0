package search

import "testing"

func TestMatches(t *testing.T) {
	for _, c := range []struct {
		query, text string
		want        bool
	}{
		{"jose garcia", "José García", true},
		{"JOSÉ", "Jose\u0301", true},
		{"josé", "Jose", true},
		{"hopper grace", "Grace Hopper", true},
		{" Hopper,\u00a0Grace ", "Grace Brewster Hopper", true},
		{"lukasz strasse", "Łukasz Straße", true},
		{"mueller jurgen", "Jürgen Müller", true},
		{"müller", "Müller", true},
		{"oezil", "O\u0308zil", true},
		{"aase soerensen", "Åse Sørensen", true},
		{"mueller", "Muller", false},
		{"ipek yilmaz", "İpek Yılmaz", true},
		{"nguyen duc", "Nguyễn Đức", true},
		{"o'brien", "O’Brien", true},
		{"ΝΙΚΟΣ", "Νίκος", true},
		{"ﾔﾏﾀﾞ", "ヤマダ", true},
		{"oneil", "O'Neil", true},
		{"山田太郎", "太郎 山田", true},
		{"김민준", "민준 김", true},
		{"احمد محمد", "أحمد مُحَمَّد", true},
		{`"King, Ada" <ada@example.org>`, "ada@example.org Ada King", true},
		{"山田花子", "太郎 山田", false},
		{"", "anybody", true},
		{"ヤマタ", "ヤマダ", false},
		{"कुमार", "कमर", false},
		{"grace hill", "Grace Hopper", false},
		{",", "Grace Hopper", false},
		{"\u0301", "Grace Hopper", false},
	} {
		if got := Matches(c.query, c.text); got != c.want {
			t.Errorf("%q finds %q: %t", c.query, c.text, got)
		}
	}
}

func FuzzTextFindsItself(f *testing.F) {
	f.Add("García, José")
	f.Fuzz(func(t *testing.T, text string) {
		if name := "a " + text; !Matches(name, name) {
			t.Errorf("%q does not find itself", name)
		}
	})
}
