import type { Schemas } from "../api/client";

export type Client = Schemas["Client"];
