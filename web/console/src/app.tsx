import { useQuery } from "@tanstack/react-query";
import { Menu, Search, X } from "lucide-react";
import { useEffect, useRef, useState } from "react";
import { Link, Redirect, Route, Switch, useLocation } from "wouter";
import { base } from "./api/base";
import { useLive } from "./api/live";
import { useMay } from "./api/may";
import { grants, session } from "./api/session";
import { AreaNavigation, Sidebar, useSitesPlaced } from "./navigation";
import { Attention } from "./overview/attention";
import { Person } from "./person";
import { Palette } from "./search/palette";
import { type Screen, screens } from "./screens";
import { Outage } from "./ui/outage";
import { Progress } from "./ui/progress";
import { Trouble } from "./ui/state";

export function App() {
	const own = useQuery({ queryKey: ["session"], queryFn: session, refetchOnWindowFocus: false });
	if (!own.data) {
		return (
			<main className="alone">
				{own.isError ? <Trouble error={own.error} again={() => own.refetch()} /> : <p className="unseen">Loading</p>}
				<Outage patience={0}>The console can't open at the moment.</Outage>
			</main>
		);
	}
	const { scopes } = own.data;
	return <Shell permitted={screensFor(scopes)} />;
}

// screensFor leaves out empty screens, so that a help desk starts on the list of users. If none is left, Home says why.
function screensFor(held: string[]): Screen[] {
	const permitted = screens.filter(({ scopes }) => scopes.some((scope) => grants(held, scope)));
	return permitted.length > 0 ? permitted : screens.slice(0, 1);
}

function Shell({ permitted }: { permitted: Screen[] }) {
	const screens = useSitesPlaced(permitted);
	const [path] = useLocation();
	const main = useRef<HTMLElement>(null);
	const [menu, setMenu] = useState(false);
	const [palette, setPalette] = useState(false);
	const title = screens.find((screen) => screen.path === path)?.title;
	const may = useMay();
	useLive(may("read:audit") || may("read:profile"));

	useEffect(() => {
		setMenu(false);
		document.title = title ? `${title} · Keystone` : "Keystone";
	}, [title]);
	useEffect(() => {
		const open = (event: KeyboardEvent) => {
			if (event.key.toLowerCase() === "k" && (event.ctrlKey || event.metaKey)) {
				event.preventDefault();
				setPalette(true);
			}
		};
		addEventListener("keydown", open);
		return () => removeEventListener("keydown", open);
	}, []);

	return (
		<>
			<a className="skip" href="#main" onClick={() => main.current?.focus()}>
				Skip to the content
			</a>
			<header className="top">
				<button type="button" className="icon menu-button" aria-expanded={menu} aria-controls="menu" onClick={() => setMenu(!menu)}>
					{menu ? <X aria-hidden /> : <Menu aria-hidden />}
					<span className="unseen">Menu</span>
				</button>
				<Link className="mark" href="/">
					<svg viewBox="0 0 32 32" aria-hidden="true">
						<use href={`${base}/ui/mark.svg#arch`} />
					</svg>
					Keystone
				</Link>
				<button type="button" className="jump" onClick={() => setPalette(true)}>
					<Search aria-hidden />
					<span>Search or jump to</span>
					<kbd>{navigator.platform.startsWith("Mac") ? "⌘ K" : "Ctrl K"}</kbd>
				</button>
				<Person />
			</header>
			<Sidebar screens={screens} open={menu} close={() => setMenu(false)} />
			<main id="main" ref={main} tabIndex={-1}>
				<Outage patience={1}>What you see may be out of date, and saving may fail.</Outage>
				<Progress />
				{may("read:cluster") && <Attention />}
				<AreaNavigation screens={screens} />
				<Switch>
					{screens.map(({ path, component }) => (
						<Route key={path} path={path} component={component} />
					))}
					<Redirect to={screens[0]?.path ?? "/"} replace />
				</Switch>
			</main>
			{palette && <Palette screens={screens} close={() => setPalette(false)} />}
		</>
	);
}
