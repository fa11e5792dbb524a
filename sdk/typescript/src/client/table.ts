// Hash tables: the methods of `kv` over many spaces. The node finds the space of a key.

import type { Reply } from "../handle.js";
import type { Space } from "../verbs/space.js";
import { Kv } from "./handles.js";
import { refuseKey } from "./repeats.js";

/** A table and its shards. */
export interface TableInfo {
  /** Its name. */
  table: string;
  /** The number of its shards. */
  shards: number;
  /** The shards that do not exist, after an interrupted creation or drop. */
  missing: number[];
}

/** Where a key of a table is stored. */
export interface KeyPlace {
  /** The number of its shard, from 0. */
  shard: number;
  /** The space of that shard. */
  space: string;
  /** The members of the cluster that hold the space; empty on a single node. */
  members: { id: number; address: string }[];
  /** The member that leads the space, if any does. */
  leader?: number;
}

/**
 * A table whose keys are hashed over a fixed number of spaces, its shards. Made by `synod.dht`.
 *
 * Each key is linearizable. There are no transactions, sessions or guards.
 */
export class Table extends Kv {
  /** Creates the table unless it exists, with 2 to 1,024 shards; 64 by default. Needs the owner's token. */
  async create(options: { shards?: number | undefined } = {}): Promise<TableInfo> {
    refuseKey(this.caller, "dht.create");
    return this.perform("create", options);
  }

  /** Shows the table. */
  show(): Promise<TableInfo> {
    return this.perform("show", {});
  }

  /** Tells where a key is stored, or would be. */
  where(key: string): Promise<KeyPlace> {
    return this.perform("where", { key });
  }

  /** Deletes the table with all keys and grants, and returns whether it existed. Needs the owner's token. */
  async drop(): Promise<boolean> {
    refuseKey(this.caller, "dht.drop");
    return (await this.perform<{ dropped: boolean }>("drop", {})).dropped;
  }

  /** Gives a principal rights in the whole table, as `space.grant` does in a space. Repeat it after an error. */
  grant(...rights: Parameters<Space["grant"]>): Promise<Reply> {
    return this.caller.space.grant(...rights);
  }

  /** Removes a principal's rights in the whole table. Repeat it after an error. */
  revoke(principal: string): Promise<Reply> {
    return this.caller.space.revoke(principal);
  }
}
