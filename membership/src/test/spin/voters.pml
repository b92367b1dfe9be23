/* A model of how a starting node becomes a voter. Run ./check.
 *
 * one-owner.pml assumes that every voter counts a joiner against its own quorums before any node counts that joiner for
 * theirs. This model checks that assumption, and that joiners cost the founder nothing until one has finished starting.
 *
 * Node 0 founds a cluster, and the others may join it. The last one may be a plain Pekko node, which counts every member that
 * is up. Nodes learn of joiners at any time, and a node that stops taking steps has crashed or is cut off. One member may
 * be downed without the others having noticed. Sets of nodes are bit masks.
 *
 * Each macro below puts back a shortcut, and must break a property. */
#define N 3
#define BIT(n) (1 << (n))
#define HAS(set, n) (((set) & BIT(n)) != 0)

#ifndef STARTING_MEMBERS_COUNT
#define STARTING_MEMBERS_COUNT 0
#endif
#ifndef VOTER_NEEDS_NO_GRANTS
#define VOTER_NEEDS_NO_GRANTS 0
#endif
#ifndef EARLIER_GRANTS_COUNT
#define EARLIER_GRANTS_COUNT 0
#endif
#ifndef UNHEARD_ELDERS_ARE_STARTING
#define UNHEARD_ELDERS_ARE_STARTING 0
#endif
#ifndef PLAIN_NODE_IS_IGNORED
#define PLAIN_NODE_IS_IGNORED 0
#endif

byte joined = 1, up = 1, down, plain;
byte finished = 1;          /* Nodes whose start has finished. */
byte members[N];            /* The members in each node's gossip. */
byte elders[N];             /* The members that were up before each node. */
byte heard[N];              /* The members whose standing each node has received. */
byte started[N], voters[N]; /* The members that have at least that standing for each node, including itself. */
byte grantors[N];

#define IS_VOTER(n) (HAS(up & ~down, n) && HAS(voters[n] | plain, n))
#define CERTAIN(n) (members[n] & up & (HAS(plain, n) -> 255 : voters[n] | plain))
#define POSSIBLE(n) (members[n] & (HAS(plain, n) || STARTING_MEMBERS_COUNT -> 255 : \
        started[n] | plain | (UNHEARD_ELDERS_ARE_STARTING -> 0 : elders[n] & ~heard[n])))
#define HAS_SEEN(n, joiner) (!HAS(up & ~down, n) || HAS(members[n], joiner))
#define MAY_TALK (HAS(members[a], b) && HAS(members[b], a))

inline see(nodes) {
    members[a] = members[a] | (nodes);
    started[a] = ((members[a] & plain) != 0 && !PLAIN_NODE_IS_IGNORED -> members[a] : started[a])
}

inline report(from, to) {
    heard[to] = heard[to] | BIT(from);
    started[to] = started[to] | (started[from] & BIT(from));
    voters[to] = voters[to] | (voters[from] & BIT(from))
}

proctype node(byte a, b) {
end:
    do
    /* Pekko moves a joiner to up once every member that is up has seen it. */
    :: d_step { !HAS(joined, a) -> joined = joined | BIT(a); see(BIT(0) | BIT(a)) }
    :: d_step { HAS(joined, a) && HAS(joined, b) -> see(BIT(b)) }
    :: d_step { HAS(joined & ~up & ~down, a) && HAS_SEEN(0, a) && HAS_SEEN(1, a) && HAS_SEEN(2, a) ->
                elders[a] = up; see(up); up = up | BIT(a) }
    :: d_step { down == 0 && HAS(joined, a) -> down = BIT(a) }

    :: d_step { HAS(up, a) -> finished = finished | BIT(a); started[a] = started[a] | BIT(a) }

    /* A renewal whose vote is lost, and one whose vote arrives. */
    :: d_step { MAY_TALK -> report(a, b) }
    :: d_step { MAY_TALK -> report(a, b); report(b, a);
                grantors[a] = (HAS(started[a], a) || EARLIER_GRANTS_COUNT -> grantors[a] | BIT(b) : grantors[a]) }
    :: d_step { HAS(up & started[a], a) &&
                ((members[a] & ~down & ~grantors[a] & ~BIT(a)) == 0 || VOTER_NEEDS_NO_GRANTS) ->
                voters[a] = voters[a] | BIT(a) }

    /* The premise of quorum intersection. */
    :: d_step { IS_VOTER(a) && IS_VOTER(b) -> assert((CERTAIN(a) & ~POSSIBLE(b)) == 0) }
    /* The founder is a quorum alone. */
    :: d_step { finished == 1 && plain == 0 -> assert(POSSIBLE(0) == 1) }
    od
}

init {
    atomic {
        if
        :: plain = BIT(N - 1)
        :: skip
        fi;
        members[0] = 1; started[0] = 1; voters[0] = 1;
        run node(0, 1); run node(0, 2); run node(1, 0); run node(1, 2); run node(2, 0); run node(2, 1)
    }
}
