package dev.muster.entities.delivery;

import static java.nio.charset.StandardCharsets.UTF_8;

import dev.muster.entities.delivery.DeliveryEntry.Reminder;
import dev.muster.entities.delivery.DeliveryEntry.WaitingRequest;
import dev.muster.membership.wire.Pure;
import java.util.ArrayList;
import java.util.Collection;
import java.util.HashSet;
import java.util.List;
import java.util.Map;
import java.util.NavigableMap;
import java.util.Set;
import java.util.TreeMap;
import java.util.zip.CRC32;
import java.util.zip.CRC32C;
import java.util.zip.Checksum;
import org.jspecify.annotations.Nullable;

/**
 * The stored order of the requests that have reached an entity, and wait outside its queue: erasures that are tried
 * again later, messages and reminders whose handlers have sent asks, and those that are on their way to the entity's next owner. A write <em>overtakes</em> those that are
 * older than its own request, and stores that fact atomically. An overtaken request must not erase the entity.
 *
 * <p>A request is known by a hash, so that nothing has to travel with it. Equal requests are interchangeable, and take
 * their entries in order.
 *
 * <p>Not thread safe; a {@link DeliveryState} owns it.
 */
@Pure
public final class WaitingRequests {
    /** The expiry of a message or a reminder, which is repeated until it has run. */
    public static final long NEVER = Long.MAX_VALUE;

    private static final int MAX_REQUESTS = 1000;

    /** The limit for all requests of an entity, because a durable state is written with all of them. */
    private static final int MAX_SENT_ASKS_LENGTH = 256 * 1024;

    /** The bit of an id that {@link #asScheduled} sets. */
    private static final long SCHEDULED = 1;

    private final NavigableMap<Long, WaitingRequest> byNumber = new TreeMap<>();
    private final Map<Long, WaitingRequest> unstored = new TreeMap<>();

    /** The entries whose requests this instance has handed back. */
    private final Set<Long> handedBack = new HashSet<>();

    private long lastNumber;

    /** The entity's own work may be writing for a request with a deferred reply that is younger than these entries. */
    private long deferredBeforeNumber;

    /** The erasure for which later writes wait until {@link #holdEndNanos}, or 0. */
    private long holdingNumber;

    private long holdEndNanos;

    WaitingRequests() {}

    public static long idOf(String name, byte[] contents) {
        return (hash(new CRC32(), name, contents) << Integer.SIZE | hash(new CRC32C(), name, contents)) & ~SCHEDULED;
    }

    /** Marks the id of a reminder or a timer, which may fire late, and which nobody could request again. */
    public static long asScheduled(long id) {
        return id | SCHEDULED;
    }

    public static long idOf(String name) {
        return idOf(name, new byte[0]);
    }

    public static long idOf(Reminder reminder) {
        return DeferredOutboxReply.isStoredIn(reminder)
                ? idOf(reminder.name())
                : asScheduled(idOf("reminder " + reminder.dueMillis() + " " + reminder.name()));
    }

    private static long hash(Checksum checksum, String name, byte[] contents) {
        checksum.update(name.getBytes(UTF_8));
        checksum.update(contents);
        return checksum.getValue();
    }

    /** Applies a stored entry. */
    void apply(WaitingRequest entry) {
        lastNumber = Math.max(lastNumber, entry.number());
        unstored.remove(entry.number(), entry);
        if (entry.hasEnded()) {
            byNumber.remove(entry.number());
            handedBack.remove(entry.number());
        } else {
            byNumber.put(entry.number(), entry);
        }
    }

    private void change(WaitingRequest entry) {
        apply(entry);
        unstored.put(entry.number(), entry);
    }

    public boolean isEmpty() {
        return byNumber.isEmpty();
    }

    /** Returns the oldest entry with this id, or null if there is none. */
    public @Nullable WaitingRequest find(long id) {
        return findExcept(id, Set.of());
    }

    private @Nullable WaitingRequest findExcept(long id, Set<Long> numbers) {
        for (WaitingRequest entry : byNumber.values()) {
            if (entry.id() == id && !numbers.contains(entry.number())) {
                return entry;
            }
        }
        return null;
    }

    /** Adds an erasure that has to wait, or renews the entry of its earlier attempt. Returns whether it is new. */
    public boolean addErasure(long id, long expiresAtMillis) {
        WaitingRequest earlier = find(id);
        if (earlier == null) {
            change(new WaitingRequest(lastNumber + 1, id, expiresAtMillis, false));
        } else if (earlier.expiresAtMillis() < expiresAtMillis) {
            change(earlier.renewed(expiresAtMillis));
        }
        return earlier == null;
    }

    /** Records the asks that the handler of a message or a reminder has sent, if there is room for them. */
    public void setSentAsks(long id, String asks) {
        WaitingRequest own = find(id);
        int usedLength = byNumber.values().stream()
                .filter(entry -> entry.id() != id)
                .mapToInt(entry -> entry.sentAsks().length())
                .sum();
        boolean isChange =
                own == null ? byNumber.size() < MAX_REQUESTS : !own.sentAsks().equals(asks);
        if (isChange && usedLength + asks.length() <= MAX_SENT_ASKS_LENGTH) {
            change((own == null ? new WaitingRequest(lastNumber + 1, id, NEVER, false) : own).withSentAsks(asks));
        }
    }

    /** Makes later writes wait for the erasure that has just been added, instead of overtaking it. */
    public void holdWritesUntil(long endNanos) {
        holdingNumber = lastNumber;
        holdEndNanos = endNanos;
    }

    public boolean holdsWrites(long nowNanos) {
        WaitingRequest holding = byNumber.get(holdingNumber);
        return holding != null && !holding.isOvertaken() && nowNanos - holdEndNanos < 0;
    }

    /** Adds a request that leaves for the next owner. It keeps its entry from an earlier wait, if it has one. */
    public void addHandedBack(long id, long expiresAtMillis, boolean isOvertaken) {
        WaitingRequest earlier = findExcept(id, handedBack);
        if (earlier != null || byNumber.size() < MAX_REQUESTS) {
            WaitingRequest entry = earlier == null
                    ? new WaitingRequest(lastNumber + 1, id, expiresAtMillis, false)
                    : earlier.renewed(expiresAtMillis);
            change(isOvertaken ? entry.overtaken() : entry);
            handedBack.add(entry.number());
        }
    }

    /** Removes the entry of a request that has ended without a write. */
    public void end(WaitingRequest entry) {
        change(entry.ended());
    }

    /** Removes the requests that have timed out or were lost, so that an equal one does not inherit their entries. */
    public void removeExpired(long nowMillis) {
        byNumber.values().stream()
                .filter(entry -> entry.expiresAtMillis() <= nowMillis)
                .toList()
                .forEach(this::end);
    }

    /** Records that a request has deferred its reply. Its entry is null if it has not waited. */
    public void onReplyDeferred(@Nullable WaitingRequest own) {
        deferredBeforeNumber = Math.max(deferredBeforeNumber, positionOf(own));
    }

    /** Returns the entries that the write of a request must store. Its own entry is null if it has not waited. */
    public List<WaitingRequest> overtakenByRequest(@Nullable WaitingRequest own) {
        return overtakeBefore(positionOf(own));
    }

    /** Like {@link #overtakenByRequest}. A reminder or a timer waits for a message, and counts as firing after it. */
    public List<WaitingRequest> overtakenByMessage(@Nullable WaitingRequest own) {
        return overtakenByRequest(own).stream()
                .filter(entry -> (entry.id() & SCHEDULED) == 0)
                .toList();
    }

    /** Returns the entries that the write of a reminder, a timer, a pipe or a reply handler must store. */
    public List<WaitingRequest> overtakenByOwnWork() {
        return overtakeBefore(deferredBeforeNumber);
    }

    private long positionOf(@Nullable WaitingRequest own) {
        return own == null ? lastNumber + 1 : own.number();
    }

    private List<WaitingRequest> overtakeBefore(long number) {
        List<WaitingRequest> overtaken = new ArrayList<>();
        for (WaitingRequest entry : byNumber.headMap(number).values()) {
            if (!entry.isOvertaken()) {
                overtaken.add(entry.overtaken());
            }
        }
        return overtaken;
    }

    /** Returns the changes that the next write must store. */
    public Collection<WaitingRequest> unstoredEntries() {
        return unstored.values();
    }

    Collection<WaitingRequest> allEntries() {
        return byNumber.values();
    }
}
