package dev.muster.sharding.startup;

import dev.muster.membership.log.OneLineLogger;
import dev.muster.sharding.UnserializableMessage;
import dev.muster.sharding.bridge.Forwarder;
import dev.muster.sharding.codec.Encoded;
import dev.muster.sharding.codec.NotYet;
import dev.muster.sharding.codec.TypeProtocol;
import dev.muster.sharding.codec.WireCodec;
import dev.muster.sharding.codec.WireNames;
import dev.muster.sharding.delivery.DeferredReaction;
import dev.muster.sharding.delivery.LedgerEntry.Incoming;
import dev.muster.sharding.delivery.LedgerEntry.Outgoing;
import dev.muster.sharding.delivery.LedgerEntry.Reminder;
import dev.muster.sharding.release.Contract;
import dev.muster.sharding.request.Answer;
import dev.muster.sharding.request.EntityName;
import dev.muster.sharding.request.SendKey;
import dev.muster.sharding.request.Verdict;
import dev.muster.sharding.saga.Phase;
import dev.muster.sharding.schema.Comparison;
import dev.muster.sharding.schema.Forms;
import dev.muster.sharding.storage.StoredState;
import java.time.Duration;
import java.util.Collection;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
import java.util.SortedMap;
import java.util.SortedSet;
import java.util.TreeMap;
import java.util.TreeSet;
import java.util.function.Supplier;
import java.util.function.ToIntFunction;
import java.util.stream.IntStream;
import java.util.stream.Stream;
import org.slf4j.Logger;

/**
 * Looks for a pending message, reminder or workflow that the starting release could not finish.
 *
 * <p>An event stays in the store for good, so the contract alone decides whether a release can read it. A request is different: any request may be
 * stored, most never are, and one that is stored goes away once it is handled. So comparing the protocols only yields the requests and types that
 * are <em>at risk</em>. If there are none, which is the usual case, nothing is read. Otherwise the wake-up schedules lead to the entities with pending
 * work, and their stored requests are decoded as this release would decode them.
 */
final class PendingWorkCheck {
    private static final Logger LOG = OneLineLogger.of(PendingWorkCheck.class);

    /** An entity with an unsent message is due within about a minute. The rest of this allows for clocks that differ. */
    private static final Duration MESSAGE_HORIZON = Duration.ofHours(2);

    private final StoreScanner scanner;
    private final Contract contract;
    private final SortedMap<String, TypeProtocol> own = new TreeMap<>();
    private final Set<String> dropped;
    private final int loweredLimit;

    /** By entity type, the requests of which this release may not accept every stored value. */
    private final SortedMap<String, SortedSet<String>> changedRequests = new TreeMap<>();

    /** By entity type, the requests to which this release may not decode every stored reply. */
    private final SortedMap<String, SortedSet<String>> changedReplies = new TreeMap<>();

    /**
     * Compares the protocols, which reads nothing from the store.
     *
     * @param dropped the types of the contract that this release does not have and that must have no pending work
     * @param loweredLimit the size limit for messages in bytes if it is lower than before; otherwise {@link Integer#MAX_VALUE}
     */
    PendingWorkCheck(
            StoreScanner scanner,
            Contract contract,
            Collection<TypeProtocol> protocols,
            Set<String> dropped,
            int loweredLimit) {
        this.scanner = scanner;
        this.contract = contract;
        this.dropped = new TreeSet<>(dropped);
        this.loweredLimit = loweredLimit;
        for (TypeProtocol protocol : protocols) {
            contract.requestWritersOf(protocol.name()).forEach(before -> compare(before, protocol));
        }
    }

    private void compare(Forms before, TypeProtocol protocol) {
        own.put(protocol.name(), protocol);
        Comparison comparison = new Comparison(before, protocol.forms(), name -> true);
        for (String request : before.readableRequests()) {
            if (!comparison.readsEveryRequest(request)) {
                changedRequests
                        .computeIfAbsent(protocol.name(), name -> new TreeSet<>())
                        .add(request);
            }
            if (!comparison.readsEveryReply(request)) {
                changedReplies
                        .computeIfAbsent(protocol.name(), name -> new TreeSet<>())
                        .add(request);
            }
        }
    }

    /** By entity type, the requests whose reply has changed so that a stored one may not be decodable. */
    SortedMap<String, SortedSet<String>> changedReplies() {
        return changedReplies;
    }

    /**
     * Returns the reason to refuse the release, with its remedy; empty if there is none.
     *
     * @param shards how many wake-up schedules a type may have
     */
    Optional<String> findObstacle(ToIntFunction<String> shards) {
        if (dropped.isEmpty()
                && changedRequests.isEmpty()
                && changedReplies.isEmpty()
                && loweredLimit == Integer.MAX_VALUE) {
            return Optional.empty();
        }
        LOG.info(
                "Checking that this release can finish the pending work in the store; dropped types {}, changed requests {},"
                        + " changed replies {}",
                dropped,
                changedRequests,
                changedReplies);
        SortedSet<String> types = new TreeSet<>(own.keySet());
        types.addAll(dropped);
        for (String name : types) {
            Forms type = contract.readerOf(name).orElseThrow();
            Optional<String> obstacle =
                    findRunningWorkflow(type).or(() -> findInSchedules(type, shards.applyAsInt(name)));
            if (obstacle.isPresent()) {
                return obstacle;
            }
        }
        return Optional.empty();
    }

    /** A workflow that waits for a signal without a deadline is in no schedule, so the states are read. */
    private Optional<String> findRunningWorkflow(Forms type) {
        if (!dropped.contains(type.owner()) || !type.isWorkflow()) {
            return Optional.empty();
        }
        return scanner.findInStates(
                type.owner(),
                persistenceId -> scanner.state(persistenceId)
                        .filter(PendingWorkCheck::isRunning)
                        .map(running -> {
                            String id = persistenceId.substring(type.owner().length() + 1);
                            return droppedWith(
                                    type.owner(),
                                    "the workflow " + new EntityName(type.owner(), id) + " is still running");
                        }));
    }

    private static boolean isRunning(StoredState workflow) {
        String phase = WireCodec.tree(workflow.state().cbor().bytes())
                .path("progress")
                .path("phase")
                .asText();
        return phase.equals(Phase.RUNNING.name()) || phase.equals(Phase.UNDOING.name());
    }

    private Optional<String> findInSchedules(Forms type, int shards) {
        boolean remindersMatter = dropped.contains(type.owner()) || changedRequests.containsKey(type.owner());
        long horizonMillis = remindersMatter ? Long.MAX_VALUE : System.currentTimeMillis() + MESSAGE_HORIZON.toMillis();
        return scanner.find(IntStream.range(0, shards).boxed().toList(), shard -> {
            for (Map.Entry<String, Long> wakeup :
                    scanner.schedule(type.owner(), shard).entrySet()) {
                Optional<String> obstacle =
                        wakeup.getValue() <= horizonMillis ? checkEntity(type, wakeup.getKey()) : Optional.empty();
                if (obstacle.isPresent()) {
                    return obstacle;
                }
            }
            return Optional.empty();
        });
    }

    private Optional<String> checkEntity(Forms type, String id) {
        EntityName entity = new EntityName(type.owner(), id);
        PendingWork work = scanner.pendingWork(type, id);
        SendKey.Origin origin = new SendKey.Origin(entity, work.life());
        return work.reminders().stream()
                .flatMap(reminder -> checkReminder(entity, reminder).stream())
                .findFirst()
                .or(() -> work.messages().stream()
                        .flatMap(message -> checkMessage(origin, message).stream())
                        .findFirst());
    }

    private Optional<String> checkReminder(EntityName entity, Reminder reminder) {
        DeferredReaction deferred = DeferredReaction.of(reminder);
        if (deferred != null) {
            return checkDeferredReaction(entity, deferred);
        }
        String pending = entity + " has the pending reminder [" + reminder.name() + "]";
        return dropped.contains(entity.type())
                ? Optional.of(droppedWith(entity.type(), pending))
                : checkRequest(entity.type(), reminder.request(), pending);
    }

    /** The handler of a deferred reply gets the message and the reply, so both are decoded with the receiver's protocol. */
    private Optional<String> checkDeferredReaction(EntityName sender, DeferredReaction deferred) {
        Outgoing message = deferred.message();
        String receiverType = message.to().type();
        String pending = sender + " has not yet handled the answer to its message "
                + message.message().name() + " to " + message.to();
        return Stream.of(sender.type(), receiverType)
                .filter(dropped::contains)
                .findFirst()
                .map(type -> droppedWith(type, pending))
                .or(() -> checkRequest(receiverType, message.message(), pending))
                .or(() -> checkReply(message, () -> Optional.of(deferred.answer()), pending));
    }

    private Optional<String> checkMessage(SendKey.Origin origin, Outgoing message) {
        String senderType = origin.sender().type();
        String receiverType = message.to().type();
        Encoded request = message.message();
        String pending = origin.sender() + " has an unanswered message " + request.name() + " to " + message.to();
        if (dropped.contains(senderType)) {
            // A sender stores up to a second late that it has the answer, so the receiver's inbox decides.
            boolean isHandled = lastHandled(origin, message)
                    .filter(last -> last.number() >= message.number())
                    .isPresent();
            return isHandled ? Optional.empty() : Optional.of(droppedWith(senderType, pending));
        }
        if (dropped.contains(receiverType)) {
            return Optional.of(droppedWith(receiverType, pending));
        }
        if (request.cbor().size() > loweredLimit) {
            return Optional.of("muster.largest-message was lowered to " + loweredLimit + " bytes, but " + pending
                    + " of " + request.cbor().size()
                    + " bytes. Keep the previous limit until the message has been delivered");
        }
        // The receiver answers a resent message with the reply that it has stored.
        Supplier<Optional<Answer>> stored = () -> lastHandled(origin, message)
                .filter(last -> last.number() == message.number())
                .map(Incoming::answer);
        return checkRequest(receiverType, request, pending).or(() -> checkReply(message, stored, pending));
    }

    private Optional<String> checkRequest(String type, Encoded request, String pending) {
        TypeProtocol protocol = own.get(type);
        if (protocol == null || !contains(changedRequests, type, request)) {
            return Optional.empty();
        }
        try {
            protocol.request(request);
            return Optional.empty();
        } catch (NotYet | UnserializableMessage unreadable) {
            return Optional.of(pending + ", which this release cannot read: " + unreadable.getMessage()
                    + ". Keep the record " + request.name()
                    + " as it was stored, and either handle it or convert it with"
                    + " upcastRequest(...) in the constructor of " + type
                    + "; or run the release that stored it until no such request is pending");
        }
    }

    private Optional<String> checkReply(Outgoing message, Supplier<Optional<Answer>> stored, String pending) {
        TypeProtocol protocol = own.get(message.to().type());
        if (protocol == null || !contains(changedReplies, protocol.name(), message.message())) {
            return Optional.empty();
        }
        try {
            stored.get()
                    .filter(answer -> answer.verdict() == Verdict.SUCCESS)
                    .ifPresent(answer -> protocol.reply(protocol.requestClass(message.message()), answer.value()));
            return Optional.empty();
        } catch (UnserializableMessage unreadable) {
            return Optional.of(pending + ", whose stored reply this release cannot read: " + unreadable.getMessage()
                    + ". Keep the type of the reply, or run the release that stored it until the sender has the reply");
        }
    }

    private Optional<Incoming> lastHandled(SendKey.Origin origin, Outgoing message) {
        return contract.readerOf(message.to().type())
                .flatMap(receiver ->
                        scanner.pendingWork(receiver, message.to().id()).lastHandled(origin));
    }

    private static boolean contains(Map<String, SortedSet<String>> requests, String type, Encoded request) {
        SortedSet<String> names = requests.get(type);
        return names != null && names.contains(request.name());
    }

    private static String droppedWith(String type, String pending) {
        String missing = type.equals(WireNames.of(Forwarder.class))
                ? "this release has no consumers"
                : "this release does not have the entity type " + type;
        return missing + ", but " + pending + ". Run a release that has it until its work is done, or add \"" + type
                + "\" to " + StoreChecks.RETIRED_TYPES
                + " to abandon that work. Other nodes that host the type keep serving it";
    }
}
