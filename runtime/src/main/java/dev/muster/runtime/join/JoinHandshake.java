package dev.muster.runtime.join;

import dev.muster.membership.ContactPoint;
import dev.muster.runtime.StartFailure;
import java.time.Duration;
import java.util.Collection;
import java.util.Optional;
import java.util.Set;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CompletionStage;
import java.util.concurrent.ConcurrentSkipListSet;
import org.apache.pekko.actor.AbstractActor;
import org.apache.pekko.actor.ActorSystem;
import org.apache.pekko.actor.Address;
import org.apache.pekko.actor.ExtendedActorSystem;
import org.apache.pekko.actor.Props;
import org.apache.pekko.pattern.Patterns;
import org.jspecify.annotations.Nullable;

/**
 * Exchanges {@link Hello} messages with other nodes before a join, to check that they are compatible. The first
 * incompatible node fails the start with the exact reason. {@link JoinCheck} enforces the same rules during Pekko's
 * join, for a node that skips this handshake. Thread safe.
 */
final class JoinHandshake {
    static final Duration REQUEST_TIMEOUT = Duration.ofMillis(500);

    private final ActorSystem system;
    private final Hello.Response localResponse;
    private final SharedJournalVerifier journalVerifier;
    private final Hello.Request request;
    private final Set<ContactPoint> responded = new ConcurrentSkipListSet<>();
    private final CompletableFuture<StartFailure> incompatibility = new CompletableFuture<>();
    private volatile boolean hasSeenOtherRelease;

    /** Starts the actor that replies to other nodes' requests with {@code localResponse}. */
    JoinHandshake(ActorSystem system, Hello.Response localResponse, SharedJournalVerifier journalVerifier) {
        this.system = system;
        this.localResponse = localResponse;
        this.journalVerifier = journalVerifier;
        this.request = new Hello.Request(Hello.VERSION, journalVerifier.marker());
        ((ExtendedActorSystem) system).systemActorOf(Props.create(HelloActor.class, HelloActor::new), HelloActor.NAME);
    }

    /**
     * Sends a request to a contact point, unless it has already responded.
     *
     * @return a stage that always completes normally, after about {@link #REQUEST_TIMEOUT} at the latest
     */
    CompletionStage<Void> sendHello(ContactPoint contact) {
        if (responded.contains(contact)) {
            return CompletableFuture.completedFuture(null);
        }
        Address self = ((ExtendedActorSystem) system).provider().getDefaultAddress();
        Address address = new Address(self.protocol(), self.system(), contact.host(), contact.port());
        return Patterns.ask(system.actorSelection(address + "/system/" + HelloActor.NAME), request, REQUEST_TIMEOUT)
                .handle((response, failure) -> {
                    onResponse(contact, response);
                    return null;
                });
    }

    private void onResponse(ContactPoint contact, @Nullable Object response) {
        if (response instanceof Hello.Response remote) {
            if (!remote.protocolSummary()
                    .hash()
                    .equals(localResponse.protocolSummary().hash())) {
                hasSeenOtherRelease = true;
            }
            JoinCompatibility.findIncompatibility(contact.toString(), localResponse, remote, journalVerifier.remedy())
                    .ifPresent(message -> incompatibility.complete(new StartFailure(message)));
            if (remote.markerStatus() != Hello.MarkerStatus.UNCLEAR) {
                // only after the check, so that a thread that sees the response also sees its result
                responded.add(contact);
            }
        } else if (response instanceof Hello.Unreadable unreadable) {
            incompatibility.complete(new StartFailure(describeUnreadableResponse(contact.toString(), unreadable)));
        }
    }

    /** Returns the failure to throw if an incompatible node has been found. */
    Optional<StartFailure> incompatibility() {
        return Optional.ofNullable(incompatibility.getNow(null));
    }

    /** Returns whether any node has sent a conclusive response. */
    boolean hasAnyResponse() {
        return !responded.isEmpty();
    }

    /**
     * Returns whether enough of the members have responded. One is normally enough. During a rolling release all must
     * respond, because this node may be compatible with one release and not with another.
     */
    boolean hasEnoughResponsesFrom(Collection<ContactPoint> members) {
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

        @Override
        public Receive createReceive() {
            return receiveBuilder().match(Hello.Request.class, this::onRequest).build();
        }

        private void onRequest(Hello.Request received) {
            Patterns.pipe(
                            journalVerifier.findMarker(received.marker()).thenApply(localResponse::withMarkerStatus),
                            getContext().getDispatcher())
                    .to(getSender(), getSelf());
        }
    }
}
