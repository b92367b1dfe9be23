package dev.muster.runtime.schedule;

import dev.muster.entities.behavior.OutboxController;
import dev.muster.entities.delivery.Recurrence;
import dev.muster.entities.foundation.request.OutsideTarget;
import dev.muster.entityapi.codec.Cbor;
import dev.muster.entityapi.codec.EncodedValue;
import dev.muster.entityapi.protocol.TypeProtocol;
import dev.muster.entityapi.spi.WorkflowStart;
import dev.muster.runtime.schedule.Schedule.Job;
import dev.muster.sharding.DurableEntity;
import dev.muster.sharding.Effect;
import dev.muster.sharding.Entity;
import dev.muster.sharding.EntityRef;
import dev.muster.sharding.EntityType;
import dev.muster.sharding.EventSourcedEntity;
import dev.muster.sharding.Persisted;
import dev.muster.sharding.Request;
import dev.muster.sharding.Wire;
import dev.muster.sharding.Workflow;
import dev.muster.sharding.WorkflowStatus;
import dev.muster.sharding.bridge.OutsideCalls;
import java.time.Duration;
import java.time.Instant;
import java.util.Collections;
import java.util.List;
import java.util.concurrent.CompletionStage;
import java.util.function.IntSupplier;
import java.util.stream.Stream;
import org.jspecify.annotations.Nullable;

/**
 * Stores how far the schedule with its id has come, and sends the request in the same write. It has no reminder: the
 * nodes that declare the schedule call it, so a release that drops the schedule leaves no work behind.
 *
 * <p>The entity may be on a node that does not declare its schedule, so it never runs the application's functions. It
 * decides which occurrence is due, and the caller comes back with the job for it.
 *
 * <p>While a request is unanswered, the callers return every {@link #CALL_INTERVAL}. That lets a waiting occurrence
 * follow the answer, and shows that the schedule is still declared. Once it is not, the outbox is suspended. It is not
 * emptied, because the node that declares the schedule may only be restarting.
 */
@Wire(ScheduleEntity.TYPE_NAME)
public final class ScheduleEntity extends DurableEntity<ScheduleEntity, ScheduleEntity.Progress>
        implements OutboxController {
    static final String TYPE_NAME = "muster-schedule";
    static final Duration CALL_INTERVAL = Duration.ofSeconds(20);

    /** How long a call proves that the schedule is declared. */
    private static final Duration CALL_VALIDITY = CALL_INTERVAL.multipliedBy(3);

    /** A changed schedule still sends an occurrence that was missed while the new release took over. */
    private static final Duration CHANGE_LOOKBACK = Duration.ofMinutes(1);

    /** How often the callers return while an occurrence is waiting for the previous job. */
    private static final Duration WAITING_INTERVAL = Duration.ofSeconds(2);

    private static final String OTHER_RELEASE = "the schedule runs on a node of another release";

    private final Schedules declared;
    private final ScheduleReports reports;

    private IntSupplier unansweredCount = () -> 0;
    private Instant declaredUntil = Instant.MIN;

    /** The last occurrence whose workflow is known to have ended. */
    private volatile long endedMillis;

    private Instant reportedWait = Instant.MIN;

    /**
     * The occurrences up to {@code untilMillis} are done. The recurrence is empty until the schedule has started. For a
     * workflow without a backlog, a line with the id of its last run follows.
     */
    public record Progress(String recurrence, long untilMillis) {
        static Progress of(Advance call, @Nullable String lastWorkflowId, Instant until) {
            return new Progress(
                    call.recurrence() + (lastWorkflowId == null ? "" : "\n" + lastWorkflowId), until.toEpochMilli());
        }

        boolean isOf(Advance call) {
            return recurrence.split("\n", 2)[0].equals(call.recurrence());
        }

        @Nullable
        String lastWorkflowId() {
            int lineEnd = recurrence.indexOf('\n');
            return lineEnd < 0 ? null : recurrence.substring(lineEnd + 1);
        }
    }

    /**
     * Sends the job if it is due, and replies with the time of the next call. If an occurrence is due whose job the
     * caller has yet to compute, the reply is the negated time of that occurrence.
     *
     * @param type the caller's {@link Terms}
     */
    @SuppressWarnings("ArrayRecordComponent") // Never compared.
    public record Advance(String recurrence, String type, String id, String requestName, byte[] request)
            implements Request<ScheduleEntity, Long> {
        static Advance withoutJob(Recurrence recurrence, Terms terms) {
            return new Advance(recurrence.toStoredText(), terms.text(), "", "", new byte[0]);
        }

        static Advance of(Recurrence recurrence, Terms terms, EntityRef<?> receiver, Request<?, ?> request) {
            EncodedValue encoded = protocolOf(receiver).encodeRequest(request);
            return new Advance(
                    recurrence.toStoredText(),
                    terms.text(),
                    receiver.id(),
                    encoded.name(),
                    encoded.cbor().bytes());
        }

        /** Leaves out the bytes, whose default text differs between runs. */
        @Override
        public String toString() {
            return "Advance[" + recurrence + "]";
        }
    }

    ScheduleEntity(Schedules declared, ScheduleReports reports) {
        super(new Progress("", 0));
        this.declared = declared;
        this.reports = reports;
        on(Advance.class, this::advance);
    }

    @Override
    public void attachOutbox(IntSupplier count) {
        unansweredCount = count;
    }

    @Override
    public @Nullable String checkSuspension() {
        if (declared.find(id()) != null || now().isBefore(declaredUntil)) {
            return null;
        }
        reports.onSuspended(id(), unansweredCount.getAsInt());
        return "no node declares the schedule [" + id() + "]; declare it again, or discard its requests";
    }

    private Effect<Long> advance(Advance call) {
        Terms terms = Terms.parse(call.type());
        Schedule<?> own = declared.find(id());
        if (own != null && !agrees(own, call, terms)) {
            return reject(OTHER_RELEASE);
        }
        Instant now = now();
        declaredUntil = now.plus(CALL_VALIDITY);
        reports.onDeclared(id());

        Recurrence recurrence = own == null ? Recurrence.fromStoredText(call.recurrence()) : own.recurrence();
        Instant since = doneUntil(call, terms, now);
        Instant first = recurrence.nextAfter(since);
        boolean isBusy = unansweredCount.getAsInt() > 0 || mayWorkflowBeRunning(terms);
        Instant soon = now.plus(CALL_INTERVAL);
        if (first.isAfter(now)) {
            return replyWithoutSending(call, since, (isBusy ? earlierOf(first, soon) : first).toEpochMilli());
        } else if (isBusy && !terms.allowsBacklog()) {
            if (!recurrence.nextAfter(first).isAfter(now) && !first.equals(reportedWait)) {
                reportedWait = first;
                reports.onOccurrenceSkipped(id(), first);
            }
            return replyWithoutSending(call, since, now.plus(WAITING_INTERVAL).toEpochMilli());
        }

        Instant latest = recurrence.latestBetween(first, now);
        Instant occurrence = terms.isFixed() ? latest : Instant.ofEpochMilli(terms.occurrenceMillis());
        if (occurrence.isBefore(first) || occurrence.isAfter(now)) {
            return replyWithoutSending(call, since, -latest.toEpochMilli());
        }
        Job<?> job = own != null && own.fixedJob() != null ? own.fixedJob() : decode(call, terms);
        if (job == null) {
            return reject(OTHER_RELEASE);
        }
        boolean waitsForEnd = !terms.allowsBacklog() && job.request() instanceof WorkflowStart<?>;
        Persisted<Progress> write = save(Progress.of(call, waitsForEnd ? job.id() : null, occurrence));
        if (occurrence.isAfter(first)) {
            write = write.thenRun(saved -> reports.onOccurrencesMerged(id()));
        }
        long nextCallMillis = earlierOf(recurrence.nextAfter(occurrence), soon).toEpochMilli();
        return send(job, occurrence, write).thenReply(saved -> nextCallMillis);
    }

    private static boolean agrees(Schedule<?> own, Advance call, Terms terms) {
        return own.recurrence().toStoredText().equals(call.recurrence())
                && (own.fixedJob() != null) == terms.isFixed()
                && own.allowsBacklog() == terms.allowsBacklog();
    }

    private Instant doneUntil(Advance call, Terms terms, Instant now) {
        Instant stored = Instant.ofEpochMilli(state().untilMillis());
        Instant start = state().recurrence().isEmpty()
                ? earlierOf(now, Instant.ofEpochMilli(terms.declaredMillis()))
                : now.minus(CHANGE_LOOKBACK);
        return state().isOf(call) ? stored : Collections.max(List.of(stored, start));
    }

    /** Asks the last workflow for its status, unless that is known. The answer counts for the next call. */
    private boolean mayWorkflowBeRunning(Terms terms) {
        String lastId = state().lastWorkflowId();
        long lastMillis = state().untilMillis();
        EntityType<?> type = findType(terms);
        if (lastId == null
                || endedMillis == lastMillis
                || terms.allowsBacklog()
                || type == null
                || !Workflow.class.isAssignableFrom(type.type())) {
            return false;
        }
        Object unused = statusOf(type.type(), lastId).thenAccept(status -> {
            if (status.isOver()
                    || status.phase() == WorkflowStatus.Phase.NEW) { // Its start was answered, so it has been erased.
                endedMillis = lastMillis;
            }
        });
        return true;
    }

    @SuppressWarnings("unchecked") // The receiver is a workflow.
    private <E extends Entity<E>> CompletionStage<WorkflowStatus> statusOf(Class<E> type, String workflowId) {
        Request<?, WorkflowStatus> query = Workflow.status();
        return OutsideCalls.askUnchecked(entity(type, workflowId), (Request<E, WorkflowStatus>) query, null);
    }

    private @Nullable EntityType<?> findType(Terms terms) {
        return declared.types().stream()
                .filter(type -> type.name().equals(terms.typeName()))
                .findFirst()
                .orElse(null);
    }

    /** Stores where a new or changed schedule begins. */
    private Effect<Long> replyWithoutSending(Advance call, Instant since, long millis) {
        return state().isOf(call)
                ? reply(millis)
                : save(Progress.of(call, state().lastWorkflowId(), since)).thenReply(saved -> millis);
    }

    private static Instant earlierOf(Instant left, Instant right) {
        return left.isBefore(right) ? left : right;
    }

    /** Returns the caller's job, or null if this node's release lacks its entity type or request. */
    private @Nullable Job<?> decode(Advance call, Terms terms) {
        EntityType<?> type = findType(terms);
        return type == null ? null : decodeAs(call, type);
    }

    @SuppressWarnings("unchecked") // The protocol of a type has only its requests.
    private <E extends Entity<E>> @Nullable Job<E> decodeAs(Advance call, EntityType<E> type) {
        try {
            Object request = protocolOf(entity(type.type(), call.id()))
                    .decodeRequest(new EncodedValue(call.requestName(), new Cbor(call.request())));
            return new Job<>(type.type(), call.id(), (Request<E, ?>) request);
        } catch (RuntimeException unreadable) { // Decoding runs the user's constructors.
            return null;
        }
    }

    private static TypeProtocol protocolOf(EntityRef<?> receiver) {
        return ((OutsideTarget<?>) receiver).protocol();
    }

    /**
     * An entity that stores nothing cannot recognize a repeated message, so its request is sent only once. A workflow is
     * only started, because a {@code run} would stay in the outbox, and be sent again, for as long as it runs.
     */
    @SuppressWarnings("unchecked") // The plan is that of the receiver.
    private <E extends Entity<E>> Persisted<Progress> send(Job<E> job, Instant occurrence, Persisted<Progress> write) {
        EntityRef<E> receiver = entity(job.type(), job.id());
        if (job.request() instanceof WorkflowStart<?> workflow) {
            Request<?, WorkflowStatus> start = Workflow.start(workflow.plan());
            return write.thenSend(receiver, (Request<E, WorkflowStatus>) start)
                    .thenRun(saved -> reportIfFinished(job, occurrence));
        } else if (isStored(job.type())) {
            return write.thenSend(receiver, job.request());
        }
        receiver.tell(job.request());
        return write;
    }

    static boolean isStored(Class<?> entityType) {
        return Stream.<Class<?>>of(DurableEntity.class, EventSourcedEntity.class, Workflow.class)
                .anyMatch(stored -> stored.isAssignableFrom(entityType));
    }

    private void reportIfFinished(Job<?> job, Instant occurrence) {
        String name = id();
        Object unused = statusOf(job.type(), job.id()).thenAccept(status -> {
            if (status.isOver() && status.since().isBefore(occurrence)) {
                reports.onWorkflowFinished(name, occurrence, job);
            }
        });
    }
}
