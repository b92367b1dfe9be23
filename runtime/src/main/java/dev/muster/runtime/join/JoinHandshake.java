package dev.muster.runtime.join;

import dev.muster.membership.ContactPoint;
import dev.muster.membership.NodeId;
import dev.muster.membership.log.OneLineLogger;
import dev.muster.membership.risk.AcceptedRisks;
import dev.muster.membership.threads.NodeThreads;
import dev.muster.runtime.StartFailure;
import java.time.Duration;
import java.util.Collection;
import java.util.Collections;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
import java.util.SortedMap;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CompletionStage;
import java.util.concurrent.ConcurrentSkipListMap;
import java.util.concurrent.ConcurrentSkipListSet;
import org.apache.pekko.actor.AbstractActor;
import org.apache.pekko.actor.ActorRef;
import org.apache.pekko.actor.ActorSelection;
import org.apache.pekko.actor.ActorSystem;
import org.apache.pekko.actor.Address;
import org.apache.pekko.actor.ExtendedActorSystem;
import org.apache.pekko.actor.Props;
import org.apache.pekko.pattern.Patterns;
import org.jspecify.annotations.Nullable;

/**
 * Exchanges {@link Hello} messages with other nodes before a join, to check that they are compatible. A node of another
 * cluster is a <i>stranger</i>, and is ignored. The first incompatible node of this cluster fails the start with the
 * exact reason. {@link JoinCheck} enforces the same rules during Pekko's
 * join, for a node that skips this handshake. Thread safe.
 */
final class JoinHandshake {
    /** Short, because a request to a node that is still starting is lost. */
    private static final Duration RESEND_INTERVAL = Duration.ofMillis(500);

    /** Long, because the other node looks up the marker in its store, which may be far away or busy. */
    private static final Duration RESPONSE_TIMEOUT = Duration.ofSeconds(15);

    private final ActorSystem system;
    private final Hello.Response localResponse;
    private final SharedJournalVerifier journalVerifier;
    private final Hello.Request request;
    private final ClockCheck clocks = new ClockCheck();
    private final Set<NodeId> responded = new ConcurrentSkipListSet<>();
    private final Set<NodeId> unverified = new ConcurrentSkipListSet<>();
    private final Set<NodeId> oldNodes = new ConcurrentSkipListSet<>();
    private final SortedMap<NodeId, String> strangers = new ConcurrentSkipListMap<>();
    private final SortedMap<NodeId, String> namesakes = new ConcurrentSkipListMap<>();
    private final Set<NodeId> hostsWithoutStore = new ConcurrentSkipListSet<>();
    private final CompletableFuture<StartFailure> incompatibility = new CompletableFuture<>();
    private volatile boolean hasSeenOtherRelease;
    private volatile boolean hasSeenJoinedNode;
    private volatile boolean hasJoined;

    /** Starts the actor that replies to other nodes' requests with {@code localResponse}. */
    JoinHandshake(ActorSystem system, Hello.Response localResponse, SharedJournalVerifier journalVerifier) {
        this.system = system;
        this.localResponse = localResponse;
        this.journalVerifier = journalVerifier;
        this.request = new Hello.Request(Hello.VERSION, journalVerifier.marker());
        ((ExtendedActorSystem) system).systemActorOf(Props.create(HelloActor.class, HelloActor::new), HelloActor.NAME);
    }

    /**
     * Sends a request to a node, unless it has already responded. The uid of a contact point is {@link NodeId#ANY_RUN}.
     *
     * @return a stage that always completes normally: after the response, or when it is time to send the request again.
     *     A response that arrives later still counts.
     */
    CompletionStage<Void> sendHello(NodeId contact) {
        if (responded.contains(contact) || oldNodes.contains(contact) || strangers.containsKey(contact)) {
            return CompletableFuture.completedFuture(null);
        }
        long sentMillis = System.currentTimeMillis();
        CompletableFuture<@Nullable Void> answered = requestHello(contact)
                .<Void>handle((response, failure) -> {
                    if (response instanceof Hello.Response remote && !remote.isOfOldNode()) {
                        clocks.onResponse(
                                contact.contactPoint(), sentMillis, remote.clockMillis(), System.currentTimeMillis());
                    }
                    onResponse(contact, response);
                    return null;
                })
                .toCompletableFuture()
                .copy();
        return NodeThreads.of(system).completeOnTimeout(answered, null, RESEND_INTERVAL);
    }

    /**
     * Returns an old node of this cluster that has responded. Returns none once a current node that has joined has
     * responded too, because the old one is then starting by mistake, and is about to be refused.
     */
    Optional<ContactPoint> findOldNode() {
        return hasSeenJoinedNode
                ? Optional.empty()
                : oldNodes.stream().findFirst().map(NodeId::contactPoint);
    }

    void onJoined() {
        hasJoined = true;
    }

    /** Records an incompatibility if this node's clock is far from those of the members that have responded. */
    void checkClock(Collection<NodeId> members) {
        try {
            AcceptedRisks.of(system.settings().config())
                    .require(clocks.findRisk(members).stream().toList());
        } catch (IllegalStateException refused) {
            incompatibility.complete(new StartFailure(String.valueOf(refused.getMessage()), refused));
        }
    }

    /** Adds a member's clock to the check. Fails if the member does not respond. */
    CompletionStage<Void> readClock(NodeId member, ClockCheck check) {
        long sentMillis = System.currentTimeMillis();
        return requestHello(member).thenAccept(response -> {
            if (response instanceof Hello.Response remote) {
                check.onResponse(member.contactPoint(), sentMillis, remote.clockMillis(), System.currentTimeMillis());
            }
        });
    }

    /** Fails unless this node could join through a member. Unlike the other checks, it leaves no trace. */
    CompletionStage<Void> checkJoinable(NodeId member) {
        String address = member.contactPoint().toString();
        return requestHello(member).thenAccept(response -> {
            if (!(response instanceof Hello.Response remote)) {
                throw new IllegalStateException("this node cannot read its answer");
            }
            JoinCompatibility.findOtherApplication(localResponse.protocolSummary(), remote.protocolSummary())
                    .or(() -> JoinCompatibility.findIncompatibility(
                            address, localResponse, remote, journalVerifier.remedy()))
                    .ifPresent(reason -> {
                        throw new IllegalStateException(reason);
                    });
        });
    }

    private CompletionStage<Object> requestHello(NodeId contact) {
        ActorSelection target = system.actorSelection(addressOf(contact) + "/system/" + HelloActor.NAME);
        return Patterns.ask(target, request, RESPONSE_TIMEOUT);
    }

    private Address addressOf(NodeId contact) {
        Address self = ((ExtendedActorSystem) system).provider().getDefaultAddress();
        return new Address(self.protocol(), self.system(), contact.host(), contact.port());
    }

    private void onResponse(NodeId contact, @Nullable Object response) {
        String address = contact.contactPoint().toString();
        if (response instanceof Hello.Response remote) {
            Optional<String> otherCluster =
                    JoinCompatibility.findOtherCluster(address, localResponse, remote, journalVerifier.remedy());
            if (otherCluster.isPresent()) {
                if (remote.clusterName().equals(localResponse.clusterName())) {
                    namesakes.put(contact, otherCluster.get());
                }
                strangers.put(contact, otherCluster.get());
                return;
            }
            if (remote.isOfOldNode()) {
                oldNodes.add(contact);
                return;
            }
            if (remote.hasJoined()) {
                hasSeenJoinedNode = true;
            }
            if (remote.journalIdentity().id().isEmpty()
                    && !remote.protocolSummary().isOfCallOnlyNode()) {
                hostsWithoutStore.add(contact);
            }
            if (!remote.protocolSummary()
                    .hash()
                    .equals(localResponse.protocolSummary().hash())) {
                hasSeenOtherRelease = true;
            }
            JoinCompatibility.findIncompatibility(address, localResponse, remote, journalVerifier.remedy())
                    .ifPresent(message -> incompatibility.complete(new StartFailure(message)));
            if (remote.markerStatus() != Hello.MarkerStatus.UNCLEAR) {
                // only after the check, so that a thread that sees the response also sees its result
                responded.add(contact);
            } else if (unverified.add(contact)) {
                OneLineLogger.of(JoinHandshake.class)
                        .warn(
                                "Cannot join through [{}] while it fails to verify that both nodes use the same store. "
                                        + "Restore its access to the store, or stop it.",
                                address);
            }
        } else if (response instanceof Hello.Unreadable unreadable) {
            strangers.put(contact, describeUnreadableResponse(address, unreadable));
        }
    }

    /** Returns the failure to throw if an incompatible node has been found. */
    Optional<StartFailure> incompatibility() {
        return Optional.ofNullable(incompatibility.getNow(null));
    }

    /** Returns a live view of the strangers that have responded, each with what gives it away. */
    SortedMap<NodeId, String> strangers() {
        return Collections.unmodifiableSortedMap(strangers);
    }

    /** Returns what gives away a stranger that has this cluster's name, if one at these addresses has responded. */
    Optional<String> findNamesake(Set<ContactPoint> addresses) {
        return namesakes.entrySet().stream()
                .filter(namesake -> addresses.contains(namesake.getKey().contactPoint()))
                .map(Map.Entry::getValue)
                .findFirst();
    }

    /** Returns the nodes that have responded, and host entities without a store. */
    List<ContactPoint> hostsWithoutStore() {
        return hostsWithoutStore.stream().map(NodeId::contactPoint).distinct().toList();
    }

    /** Returns whether any node of this cluster has sent a conclusive response. */
    boolean hasAnyResponse() {
        return !responded.isEmpty();
    }

    /**
     * Returns whether enough of the members have responded. One is normally enough. During a rolling release all must
     * respond, because this node may be compatible with one release and not with another.
     */
    boolean hasEnoughResponsesFrom(Collection<NodeId> members) {
        return hasSeenOtherRelease
                ? responded.containsAll(members)
                : members.stream().anyMatch(responded::contains);
    }

    static String describeUnreadableResponse(String seed, Hello.Unreadable response) {
        return "seed " + seed + " answered, but this node cannot read its answer (" + response.reason()
                + "); it probably runs another version of Muster: run the same version on all nodes";
    }

    /**
     * Replies to a {@link Hello.Request}. The actor has a well-known path, so that a node can reach it before becoming
     * a member.
     */
    private final class HelloActor extends AbstractActor {
        static final String NAME = "muster-hello";

        /** Repeated requests share one lookup. Otherwise they would queue up in a slow store and block it. */
        private final Map<String, CompletableFuture<Hello.MarkerStatus>> lookups = new HashMap<>();

        @Override
        public Receive createReceive() {
            return receiveBuilder().match(Hello.Request.class, this::onRequest).build();
        }

        private void onRequest(Hello.Request received) {
            ActorRef requester = getSender();
            if (received.isOfOldNode()) {
                refuse(requester, received);
                return;
            }
            lookups.values().removeIf(CompletableFuture::isDone);
            CompletionStage<Void> unused = lookups.computeIfAbsent(
                            received.marker(),
                            marker -> journalVerifier.findMarker(marker).toCompletableFuture())
                    .thenAccept(status -> requester.tell(
                            localResponse.withMarkerStatus(status).withState(System.currentTimeMillis(), hasJoined),
                            ActorRef.noSender()));
        }

        /** A node that has not joined stays silent, because the requester may belong to an old cluster. */
        private void refuse(ActorRef requester, Hello.Request received) {
            if (hasJoined) {
                UpgradeGuard.logRefusal(requester.path().address());
                requester.tell(UpgradeGuard.toRefusal(localResponse, received.version()), ActorRef.noSender());
            }
        }
    }
}
