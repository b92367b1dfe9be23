package dev.muster.runtime.http;

import java.security.SecureRandom;
import java.time.Duration;
import java.util.HexFormat;
import java.util.Objects;
import java.util.Optional;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CompletionStage;
import java.util.regex.Pattern;
import org.apache.pekko.actor.AbstractActor;
import org.apache.pekko.actor.ExtendedActorSystem;
import org.apache.pekko.actor.Props;
import org.apache.pekko.actor.typed.javadsl.Receive;
import org.apache.pekko.cluster.Cluster;
import org.apache.pekko.cluster.Member;
import org.apache.pekko.pattern.Patterns;
import org.jspecify.annotations.Nullable;

/**
 * Moves a request from HTTP to a socket. The node that has received the request keeps it, and gives the page a ticket.
 * The page sends the ticket through its socket, whose node fetches the request and serves it. The request therefore has
 * passed every proxy, and has its own cookies and headers, however old the socket is.
 *
 * <p>A ticket is the uid of the issuing node and a random number. It is used once. Thread safe.
 */
final class SocketTickets {
    static final String HEADER = "Muster-Ticket";

    private static final String ACTOR_NAME = "muster-socket-tickets";
    private static final Pattern TICKET = Pattern.compile("([0-9a-f]{16})\\.[0-9a-f]{32}");
    private static final Duration FETCH_TIMEOUT = Duration.ofSeconds(5);
    private static final byte[] UNKNOWN = new byte[0];

    /** Keeps made-up tickets from filling the queue to another node. */
    private static final int MAX_FETCHES = 1024;

    private final WaitingRequests waiting =
            new WaitingRequests(Runtime.getRuntime().maxMemory() / 64);
    private final Quota fetches = new Quota();
    private final SecureRandom random = new SecureRandom();
    private final @Nullable ExtendedActorSystem system;
    private final long ownUid;

    /** Without an actor system, only this instance's own tickets are valid. */
    SocketTickets(@Nullable ExtendedActorSystem system) {
        this.system = system;
        this.ownUid = system == null ? 0 : system.uid();
        if (system != null) {
            WaitingRequests own = waiting;
            system.systemActorOf(Props.create(TicketActor.class, () -> new TicketActor(own)), ACTOR_NAME);
        }
    }

    static boolean isTicket(String text) {
        return TICKET.matcher(text).matches();
    }

    /** Keeps a request for a socket at the given path, and returns its ticket, or null if the request is too large. */
    @Nullable
    String issue(String socketPath, RequestHead request) {
        byte[] encoded = RequestHeadCodec.encode(request);
        if (encoded == null) {
            return null;
        }
        byte[] secret = new byte[16];
        random.nextBytes(secret);
        String ticket =
                HexFormat.of().toHexDigits(ownUid) + "." + HexFormat.of().formatHex(secret);
        waiting.put(socketPath + ticket, encoded, System.nanoTime());
        return ticket;
    }

    /** Returns the request of a well-formed ticket, or an empty value if it is not available. Never fails. */
    CompletionStage<Optional<RequestHead>> redeem(String socketPath, String ticket) {
        long issuerUid = HexFormat.fromHexDigitsToLong(ticket, 0, 16);
        String key = socketPath + ticket;
        CompletionStage<?> reply = issuerUid == ownUid || system == null
                ? CompletableFuture.completedStage(take(waiting, key))
                : fetch(system, issuerUid, key);
        return reply.thenApply(found -> found instanceof byte[] bytes && bytes.length > 0
                        ? Optional.of(RequestHeadCodec.decode(bytes))
                        : Optional.<RequestHead>empty())
                .exceptionally(unavailable -> Optional.empty());
    }

    private CompletionStage<?> fetch(ExtendedActorSystem node, long issuerUid, String key) {
        for (Member member : Cluster.get(node).state().getMembers()) {
            if (member.uniqueAddress().longUid() == issuerUid && fetches.tryAcquire(MAX_FETCHES)) {
                return Patterns.ask(node.actorSelection(member.address() + "/system/" + ACTOR_NAME), key, FETCH_TIMEOUT)
                        .whenComplete((reply, failure) -> fetches.release());
            }
        }
        return CompletableFuture.completedStage(UNKNOWN);
    }

    private static byte[] take(WaitingRequests waiting, String key) {
        return Objects.requireNonNullElse(waiting.take(key, System.nanoTime()), UNKNOWN);
    }

    /** Answers other nodes. Pekko serializes strings and byte arrays by itself. */
    private static final class TicketActor extends AbstractActor {
        private final WaitingRequests waiting;

        TicketActor(WaitingRequests waiting) {
            this.waiting = waiting;
        }

        @Override
        public Receive createReceive() {
            return receiveBuilder()
                    .match(String.class, key -> getSender().tell(take(waiting, key), getSelf()))
                    .build();
        }
    }
}
