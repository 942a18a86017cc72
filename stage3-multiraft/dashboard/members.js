// This module links to the other members of the scheduler, and leads from a follower to the leader.
import {element} from "./text.js";

const STAY = "?stay"; // A follower's page with this query does not lead away.
const LEAVE_DELAY = 1000; // ms; for a moment, two members may each take the other for the leader

function isLoopback({hostname}) {
  return hostname === "localhost" || hostname === "[::1]" || hostname.startsWith("127.");
}

function isSameHost(one, other) {
  return one.hostname === other.hostname || (isLoopback(one) && isLoopback(other));
}

// Members has the answers to /cluster and /pages.
export class Members {
  constructor({members, self, leader}, pages) {
    this.all = members;
    this.self = members.find(({id}) => id === self);
    this.leader = members.find(({id}) => id === leader);
    this.pages = new Map(pages.filter(({address}) => address).map(({id, address}) => (
        [id, new URL(`${location.protocol}//${address}/`)])));
    this.silent = pages.filter(({id, address}) => !address && id !== self).map(({id}) => id);
  }

  // Returns the address of a member's page. A silent member, or a student's, has not told it. For
  // these, this assumes that the two ports of each member have the same distance.
  pageOf(member) {
    if (this.pages.has(member.id)) return new URL(this.pages.get(member.id));
    const page = new URL(member.url);
    const distance = Number(location.port || 80) - Number(new URL(this.self.url).port);
    page.port = Number(page.port) + distance;
    return page;
  }

  // Returns whether a member serves its page only to a machine other than that of this member.
  isPrivate(member) {
    return this.pages.has(member.id) && isLoopback(this.pageOf(member)) &&
        !isSameHost(new URL(member.url), new URL(this.self.url));
  }

  linkTo(member, text) {
    if (!this.self || this.isPrivate(member)) return element("span", "dim", text);
    const link = element("a", "", text);
    link.href = this.pageOf(member).href + (this.leader && member !== this.leader ? STAY : "");
    return link;
  }

  links() {
    return this.all.map((member) => {
      const text = `Scheduler ${member.id}${member === this.leader ? " (leads)" : ""}`;
      return member === this.self ? element("b", "", text) : this.linkTo(member, text);
    });
  }

  // Returns whether the browser should be able to reach the leader's page. Behind a tunnel or a
  // mapped port, it does not use the addresses that the members know.
  canReachLeader() {
    const own = this.pages.get(this.self?.id);
    return own !== undefined && own.port === location.port && isSameHost(own, location) &&
        this.pages.has(this.leader.id) && !this.isPrivate(this.leader);
  }

  // Opens the leader's page soon, if possible. Returns a finding. REQUIRES: another member leads.
  follow() {
    const leads = `Scheduler ${this.leader.id} leads. Only the leader knows the cluster. `;
    const finding = (...rest) => element("p", "finding note", leads, ...rest);
    if (this.self && this.isPrivate(this.leader)) {
      const {host} = this.pageOf(this.leader);
      return finding(`It serves its page only on its own machine, at ${host}. `,
          "The setting status_listen changes that.");
    }
    if (location.search === STAY || !this.canReachLeader()) {
      return finding(this.linkTo(this.leader, "Open its page"));
    }
    setTimeout(() => location.replace(this.pageOf(this.leader)), LEAVE_DELAY);
    return finding(this.linkTo(this.leader, "Its page"), " opens now.");
  }
}
