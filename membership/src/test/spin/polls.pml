/* A timed model of a lease that is granted in a poll. Run ./check.
 *
 * one-owner.pml shows that a lease and a claim share a voter, and assumes that the voter's wait outlasts the lease. This
 * model checks that assumption for polls. It has the holder, a collector and that voter, which may be replaced. Every
 * message may be late or lost. Time is counted in renewal intervals, and the holder's clock may lose one against the
 * voter's, which the guard covers.
 *
 * Each macro below puts back a shortcut, and must break a property. */
#define LEASE 6
#define GUARD 1
#define DELAY 1
#define END 12
#define NONE 255

#ifndef POLLED_GRANT_IS_ORDINARY
#define POLLED_GRANT_IS_ORDINARY 0
#endif
#ifndef DIRECT_GRANT_REPLACES_POLLED
#define DIRECT_GRANT_REPLACES_POLLED 0
#endif
#ifndef CHANGE_OF_VOTERS_IS_ORDINARY
#define CHANGE_OF_VOTERS_IS_ORDINARY 0
#endif
#ifndef LEASE_FROM_CERTIFICATE
#define LEASE_FROM_CERTIFICATE 0
#endif
#ifndef LATER_REQUEST_IS_CERTIFIED
#define LATER_REQUEST_IS_CERTIFIED 0
#endif
#ifndef POLL_IGNORES_CLAIMS
#define POLL_IGNORES_CLAIMS 0
#endif

#define MIN(a, b) ((a) < (b) -> (a) : (b))
#define MAX(a, b) ((a) > (b) -> (a) : (b))

byte voterClock, holderClock;
/* A request is named by the holder's time at which it was sent. */
byte requested = NONE, listed = NONE, granted = NONE;
byte leaseEnd, grantEnd;
bool isClaimed, isReplaced;

active proctype steps() {
  do
  :: d_step { voterClock < END -> voterClock++; holderClock++ }
  :: d_step { voterClock < END && voterClock - holderClock < GUARD -> voterClock++ }
  :: requested = holderClock
  :: d_step { requested != NONE -> listed = requested }
  :: d_step {
       listed != NONE && !isReplaced && (!isClaimed || POLL_IGNORES_CLAIMS) ->
       granted = listed;
       grantEnd = (isClaimed -> grantEnd : voterClock + LEASE + GUARD + (POLLED_GRANT_IS_ORDINARY -> 0 : DELAY))
     }
  :: d_step {
       !isReplaced && !isClaimed ->
       leaseEnd = MAX(leaseEnd, holderClock + LEASE);
       grantEnd = MAX((DIRECT_GRANT_REPLACES_POLLED -> 0 : grantEnd), voterClock + LEASE + GUARD)
     }
  :: d_step {
       granted != NONE ->
       leaseEnd = MAX(leaseEnd, LEASE + (LEASE_FROM_CERTIFICATE -> holderClock :
           MIN(holderClock, DELAY + (LATER_REQUEST_IS_CERTIFIED -> requested : granted))))
     }
  /* The successor knows nothing of the grants, and the holder may not learn of the change. */
  :: d_step {
       !isReplaced && !isClaimed ->
       isReplaced = true;
       grantEnd = voterClock + LEASE + GUARD + (CHANGE_OF_VOTERS_IS_ORDINARY -> 0 : DELAY)
     }
  :: isClaimed = true
  :: assert(!(isClaimed && voterClock >= grantEnd && holderClock < leaseEnd))
  od
}
