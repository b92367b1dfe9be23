package dev.muster.sharding.bridge.startup;

import dev.muster.entities.delivery.DeliveryEntry.HandledMessage;
import dev.muster.entities.delivery.DeliveryEntry.OutgoingMessage;
import dev.muster.entities.delivery.DeliveryEntry.Reminder;
import dev.muster.entities.delivery.LegacyReply;
import dev.muster.entities.foundation.request.EncodedReply;
import dev.muster.entities.foundation.request.EntityName;
import dev.muster.entities.foundation.request.OutboxMessageKey;
import dev.muster.entities.foundation.request.ReplyStatus;
import dev.muster.entities.foundation.request.SuspendedSenders;
import dev.muster.entities.storage.StoredState;
import dev.muster.entityapi.codec.Cbor;
import dev.muster.entityapi.codec.Decoded;
import dev.muster.entityapi.codec.EncodedValue;
import dev.muster.entityapi.codec.ReleaseMismatchException;
import dev.muster.entityapi.codec.WireCodec;
import dev.muster.entityapi.codec.WireNames;
import dev.muster.entityapi.protocol.TypeProtocol;
import dev.muster.entityapi.schema.DataRisk;
import dev.muster.entityapi.schema.EntitySchema;
import dev.muster.entityapi.schema.SchemaComparison;
import dev.muster.entityapi.schema.UnreadComponent;
import dev.muster.membership.log.OneLineLogger;
import dev.muster.sharding.UnserializableMessage;
import dev.muster.sharding.bridge.Forwarder;
import dev.muster.sharding.cluster.release.ReleaseContract;
import dev.muster.workflows.runner.WorkflowType;
import dev.muster.workflows.saga.SagaPhase;
import java.time.Duration;
import java.util.ArrayList;
import java.util.Collection;
import java.util.HashSet;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
import java.util.SortedMap;
import java.util.SortedSet;
import java.util.TreeMap;
import java.util.TreeSet;
import java.util.function.Supplier;
import java.util.function.ToIntFunction;
import java.util.stream.Collectors;
import java.util.stream.IntStream;
import java.util.stream.Stream;
import org.slf4j.Logger;

/**
 * Searches the store for a pending message, reminder or workflow that the starting release could not finish.
 *
 * <p>An event stays in the store permanently, and {@link StoredDataCheck} decides whether a release can read it.
 * Requests are different: any request may be stored, most never are, and a stored one is removed once it has been
 * handled. Comparing the protocols therefore yields only the requests and types that are <em>at risk</em>. If there are
 * none, which is the usual case, nothing is read. Otherwise, the wake-up schedules identify the entities with pending
 * work, and their stored requests and replies are checked like events.
 */
final class PendingWorkCheck {
    private static final Logger LOG = OneLineLogger.of(PendingWorkCheck.class);

    /**
     * An entity with an unsent message is scheduled to wake up within about a minute. The remainder allows for clock
     * skew.
     */
    private static final Duration MESSAGE_HORIZON = Duration.ofHours(2);

    private final StoreScanner scanner;
    private final ReleaseContract contract;
    private final SortedMap<String, TypeProtocol> localProtocols = new TreeMap<>();
    private final Set<String> droppedTypes;
    private final int loweredLimitBytes;
    private final SuspendedSenders suspended;

    /** The requests that may have stored values that this release rejects, by entity type. */
    private final SortedMap<String, SortedSet<String>> changedRequests = new TreeMap<>();

    /** The requests that may have stored replies that this release cannot decode, by entity type. */
    private final SortedMap<String, SortedSet<String>> changedReplies = new TreeMap<>();

    private final List<DataRisk> requestRisks = new ArrayList<>();
    private final Set<UnreadComponent> nullableInRequests = new HashSet<>();
    private final List<DataRisk> replyRisks = new ArrayList<>();

    /**
     * Compares the protocols, without reading from the store.
     *
     * @param droppedTypes the types in the contract that this release lacks, and that therefore must have no pending
     *     work
     * @param loweredLimitBytes the message size limit if it is lower than before; otherwise {@link Integer#MAX_VALUE}
     */
    PendingWorkCheck(
            StoreScanner scanner,
            ReleaseContract contract,
            Collection<TypeProtocol> protocols,
            Set<String> droppedTypes,
            int loweredLimitBytes,
            SuspendedSenders suspended) {
        this.suspended = suspended;
        this.scanner = scanner;
        this.contract = contract;
        this.droppedTypes = new TreeSet<>(droppedTypes);
        this.loweredLimitBytes = loweredLimitBytes;
        for (TypeProtocol protocol : protocols) {
            contract.requestWriterSchemas(protocol.name()).forEach(previous -> collectChanges(previous, protocol));
        }
    }

    private void collectChanges(EntitySchema previous, TypeProtocol protocol) {
        localProtocols.put(protocol.name(), protocol);
        SchemaComparison comparison = new SchemaComparison(previous, protocol.schema(), name -> true);
        for (String request : previous.readableRequestNames()) {
            if (!comparison.canReadEveryRequestValue(request)) {
                requestRisks.addAll(comparison.findRisksInRequest(request));
                nullableInRequests.addAll(comparison.overlap().nullable());
                changedRequests
                        .computeIfAbsent(protocol.name(), name -> new TreeSet<>())
                        .add(request);
            }
            if (!comparison.canReadEveryReplyValue(request)) {
                replyRisks.addAll(comparison.findRisksInReply(request));
                changedReplies
                        .computeIfAbsent(protocol.name(), name -> new TreeSet<>())
                        .add(request);
            }
        }
    }

    /** Returns the requests whose reply type has changed so that a stored reply may be unreadable, by entity type. */
    SortedMap<String, SortedSet<String>> changedReplies() {
        return changedReplies;
    }

    /**
     * Returns the reason to reject the release, including the remedy; empty if there is none.
     *
     * @param shardCountByType gives the number of shards, and so of wake-up schedules, to scan for a type
     */
    Optional<String> findRejectionReason(ToIntFunction<String> shardCountByType) {
        if (droppedTypes.isEmpty()
                && changedRequests.isEmpty()
                && changedReplies.isEmpty()
                && loweredLimitBytes == Integer.MAX_VALUE) {
            return Optional.empty();
        }
        LOG.info(
                "Checking that this release can finish the pending work in the store; dropped types {}, changed requests {},"
                        + " changed replies {}",
                droppedTypes,
                changedRequests,
                changedReplies);
        SortedSet<String> types = new TreeSet<>(localProtocols.keySet());
        types.addAll(droppedTypes);
        for (String name : types) {
            EntitySchema type = contract.readerSchema(name).orElseThrow();
            Optional<String> reason =
                    findRunningWorkflow(type).or(() -> checkScheduledEntities(type, shardCountByType.applyAsInt(name)));
            if (reason.isPresent()) {
                return reason;
            }
        }
        return Optional.empty();
    }

    /**
     * Scans the stored states, because a workflow that waits for a signal without a deadline is in no wake-up schedule.
     */
    private Optional<String> findRunningWorkflow(EntitySchema type) {
        if (!droppedTypes.contains(type.typeName()) || !WorkflowType.isWorkflow(type)) {
            return Optional.empty();
        }
        return scanner.findInStates(
                type.typeName(),
                persistenceId -> scanner.readState(persistenceId)
                        .filter(PendingWorkCheck::isRunning)
                        .map(running -> {
                            String id = persistenceId.substring(type.typeName().length() + 1);
                            return droppedTypeMessage(
                                    type.typeName(),
                                    "the workflow " + new EntityName(type.typeName(), id) + " is still running");
                        }));
    }

    private static boolean isRunning(StoredState workflow) {
        String phase = WireCodec.readTree(workflow.state().cbor().bytes())
                .path("progress")
                .path("phase")
                .asText();
        return phase.equals(SagaPhase.RUNNING.name()) || phase.equals(SagaPhase.UNDOING.name());
    }

    private Optional<String> checkScheduledEntities(EntitySchema type, int shards) {
        boolean remindersMatter =
                droppedTypes.contains(type.typeName()) || changedRequests.containsKey(type.typeName());
        long horizonMillis = remindersMatter ? Long.MAX_VALUE : System.currentTimeMillis() + MESSAGE_HORIZON.toMillis();
        return scanner.findFirstInParallel(IntStream.range(0, shards).boxed().toList(), shard -> {
            for (Map.Entry<String, Long> wakeup :
                    scanner.readWakeupSchedule(type.typeName(), shard).entrySet()) {
                Optional<String> reason =
                        wakeup.getValue() <= horizonMillis ? checkEntity(type, wakeup.getKey()) : Optional.empty();
                if (reason.isPresent()) {
                    return reason;
                }
            }
            return Optional.empty();
        });
    }

    private Optional<String> checkEntity(EntitySchema type, String id) {
        EntityName entity = new EntityName(type.typeName(), id);
        PendingWork work = scanner.readPendingWork(type, id);
        OutboxMessageKey.Origin origin = new OutboxMessageKey.Origin(entity, work.generation());
        if (suspended.contains(entity)) {
            if (droppedTypes.contains(entity.type())) {
                reportSuspended(origin, work);
            }
            return Optional.empty();
        }
        return work.reminders().stream()
                .flatMap(reminder -> checkReminder(entity, reminder).stream())
                .findFirst()
                .or(() -> work.messages().stream()
                        .flatMap(message -> checkMessage(origin, message).stream())
                        .findFirst());
    }

    private void reportSuspended(OutboxMessageKey.Origin origin, PendingWork work) {
        int count = (int) work.messages().stream()
                .filter(message -> !isHandled(origin, message))
                .count();
        if (count > 0) {
            suspended.onMessagesFound(origin.sender(), count);
        }
    }

    /** A sender records a reply a few seconds late, so the receiver's inbox decides. */
    private boolean isHandled(OutboxMessageKey.Origin origin, OutgoingMessage message) {
        return findLastHandled(origin, message)
                .filter(last -> last.number() >= message.number())
                .isPresent();
    }

    private Optional<String> checkReminder(EntityName entity, Reminder reminder) {
        LegacyReply deferred = LegacyReply.fromReminder(reminder);
        if (deferred != null) {
            return checkDeferredReplyHandler(entity, deferred);
        }
        String description = entity + " has the pending reminder [" + reminder.name() + "]";
        return droppedTypes.contains(entity.type())
                ? Optional.of(droppedTypeMessage(entity.type(), description))
                : checkRequest(entity.type(), reminder.request(), description);
    }

    /**
     * The handler of a deferred reply receives both the message and the reply, so both are decoded with the receiver's
     * protocol.
     */
    private Optional<String> checkDeferredReplyHandler(EntityName sender, LegacyReply deferred) {
        OutgoingMessage message = deferred.message();
        String receiverType = message.to().type();
        String description = sender + " has not yet handled the answer to its message "
                + message.message().name() + " to " + message.to();
        return Stream.of(sender.type(), receiverType)
                .filter(droppedTypes::contains)
                .findFirst()
                .map(type -> droppedTypeMessage(type, description))
                .or(() -> checkRequest(receiverType, message.message(), description))
                .or(() -> checkReply(message, () -> Optional.of(deferred.answer()), description));
    }

    private Optional<String> checkMessage(OutboxMessageKey.Origin origin, OutgoingMessage message) {
        String senderType = origin.sender().type();
        String receiverType = message.to().type();
        EncodedValue request = message.message();
        String description = message.isCall()
                ? origin.sender() + " has an unanswered call " + request.name() + " (its handler must be an onCall)"
                : origin.sender() + " has an unanswered message " + request.name() + " to " + message.to();
        if (droppedTypes.contains(senderType)) {
            return isHandled(origin, message)
                    ? Optional.empty()
                    : Optional.of(droppedTypeMessage(senderType, description));
        }
        if (droppedTypes.contains(receiverType)) {
            return Optional.of(droppedTypeMessage(receiverType, description));
        }
        if (request.cbor().size() > loweredLimitBytes) {
            return Optional.of(
                    "muster.largest-message was lowered to " + loweredLimitBytes + " bytes, but " + description
                            + " of " + request.cbor().size()
                            + " bytes. Keep the previous limit until the message has been delivered");
        }
        // The receiver responds to a resent message with its stored reply.
        Supplier<Optional<EncodedReply>> storedReply = () -> findLastHandled(origin, message)
                .filter(last -> last.number() == message.number())
                .map(HandledMessage::answer);
        return checkRequest(receiverType, request, description).or(() -> checkReply(message, storedReply, description));
    }

    private Optional<String> checkRequest(String type, EncodedValue request, String description) {
        TypeProtocol protocol = localProtocols.get(type);
        if (protocol == null || !containsRequest(changedRequests, type, request)) {
            return Optional.empty();
        }
        return findLossInRequest(protocol, request)
                .map(loss -> description + ", which this release cannot read: " + loss
                        + ". Keep the record " + request.name()
                        + " as it was stored, and either handle it or convert it with"
                        + " upcastRequest(...) in the constructor of " + type
                        + "; or run the release that stored it until no such request is pending");
    }

    private Optional<String> findLossInRequest(TypeProtocol protocol, EncodedValue request) {
        try {
            protocol.decodeRequest(request);
        } catch (ReleaseMismatchException | UnserializableMessage unreadable) {
            return Optional.of(String.valueOf(unreadable.getMessage()));
        }
        Decoded decoded = protocol.readRequestExactly(request);
        // Stored requests have few presence marks, so the writer's schema shows whether 0, false or "" is a value.
        return decoded.findIgnored(ignored -> nullableInRequests.contains(ignored.component()))
                .map(lost -> lost.recordName() + " has no component [" + lost.name() + "], which has a value")
                .or(() -> findLoss(protocol, request.name(), requestRisks, decoded, request.cbor()));
    }

    private Optional<String> checkReply(
            OutgoingMessage message, Supplier<Optional<EncodedReply>> storedReply, String description) {
        TypeProtocol protocol = localProtocols.get(message.to().type());
        if (protocol == null || !containsRequest(changedReplies, protocol.name(), message.message())) {
            return Optional.empty();
        }
        return storedReply
                .get()
                .filter(answer -> answer.status() == ReplyStatus.SUCCESS)
                .flatMap(answer -> findLossInReply(protocol, message.message(), answer.value()))
                .map(
                        loss -> description + ", whose stored reply this release cannot read: " + loss
                                + ". Keep the type of the reply, or run the release that stored it until the sender has the reply");
    }

    private Optional<String> findLossInReply(TypeProtocol protocol, EncodedValue request, Cbor reply) {
        try {
            protocol.decodeReply(protocol.requestClass(request), reply);
        } catch (UnserializableMessage unreadable) {
            return Optional.of(String.valueOf(unreadable.getMessage()));
        }
        return findLoss(protocol, request.name(), replyRisks, protocol.readReplyExactly(request, reply), reply);
    }

    /** Describes the risks for a request or its reply, unless there are none or the stored value is read whole. */
    private static Optional<String> findLoss(
            TypeProtocol protocol, String requestName, List<DataRisk> all, Decoded decoded, Cbor stored) {
        List<DataRisk> risks = all.stream()
                .filter(risk -> risk.typeName().equals(protocol.name())
                        && risk.storedName().equals(requestName))
                .toList();
        return risks.isEmpty() || StoredValues.isReadWhole(decoded, stored, risks)
                ? Optional.empty()
                : Optional.of(risks.stream()
                        .map(risk -> risk.incompatibility().toString())
                        .distinct()
                        .collect(Collectors.joining(". ")));
    }

    private Optional<HandledMessage> findLastHandled(OutboxMessageKey.Origin origin, OutgoingMessage message) {
        return contract.readerSchema(message.to().type())
                .flatMap(receiver ->
                        scanner.readPendingWork(receiver, message.to().id()).lastHandled(origin));
    }

    private static boolean containsRequest(Map<String, SortedSet<String>> requests, String type, EncodedValue request) {
        SortedSet<String> names = requests.get(type);
        return names != null && names.contains(request.name());
    }

    private static String droppedTypeMessage(String type, String description) {
        String missing = type.equals(WireNames.nameOf(Forwarder.class))
                ? "this release has no consumers"
                : "this release does not have the entity type " + type;
        return missing + ", but " + description
                + ". Start a node that hosts it first, or run a release that has it until its work is done, or add \""
                + type
                + "\" to " + StoreChecks.RETIRED_TYPES
                + " to abandon that work. Other nodes that host the type keep serving it";
    }
}
