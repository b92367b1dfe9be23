package dev.muster.entities.foundation.memory;

import dev.muster.membership.log.OneLineLogger;
import dev.muster.membership.marker.GuardedBy;
import dev.muster.membership.threads.PerSystemExtensionId;
import java.util.ArrayList;
import java.util.Comparator;
import java.util.LinkedHashMap;
import java.util.LinkedHashSet;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.Set;
import java.util.concurrent.CopyOnWriteArrayList;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.atomic.AtomicBoolean;
import java.util.concurrent.atomic.AtomicInteger;
import java.util.concurrent.atomic.AtomicLong;
import java.util.function.LongConsumer;
import org.apache.pekko.actor.ClassicActorSystemProvider;
import org.apache.pekko.actor.Extension;
import org.slf4j.Logger;

/**
 * Bounds the heap that the entities of one node hold, by the estimates of {@link HeapWalk}. There are three rules:
 *
 * <ul>
 *   <li>Beyond the {@link EntityLimit}, entities are evicted, starting with the type that holds the most. So are those
 *       of a type that exceeds its {@link GrowthLimit}, which protects the heap from estimates that are too low.
 *   <li>An entity waits before it loads its data, for as long as the expected result would not fit.
 *   <li>A type <em>is full</em> if entities that cannot be evicted leave no room. Its other entities are then refused.
 * </ul>
 *
 * <p>Any type may use all the room. Once it is used up, each type that is in use still has a small share on top of it, so
 * only the types that hold the memory wait or are refused.
 *
 * <p>Thread safe.
 */
public final class EntityMemory implements Extension {
    /** What Muster itself needs for an active entity. */
    public static final int ENTITY_BYTES = 1300;

    private static final Logger LOG = OneLineLogger.of(EntityMemory.class);
    private static final PerSystemExtensionId<EntityMemory> ID = new PerSystemExtensionId<>(
            system -> new EntityMemory(Runtime.getRuntime().maxMemory()));

    /** How many entities of a type may load at once before the size of any is known. Each known one adds two. */
    private static final int INITIAL_LOADS = 16;

    /** These start even without room, so that reminders make progress, and no entity awaits another forever. On a full node, only those that can be evicted again do. */
    private static final int FORCED_LOADS_PER_TICK = 2;

    /** So few entities of a type fit in an eighth of the heap even if each has a mebibyte that no estimate shows. */
    private static final int FEW_ENTITIES_HEAP_DIVISOR = 8 << 20;

    /** A heap that a collection has left fuller than this is about to be exhausted. */
    private static final double EXHAUSTED_OCCUPANCY = 0.92;

    /** G1 lets its eden grow to three fifths of a heap that has room. */
    private static final double MAX_COUNTED_EDEN = 0.3;

    private static final int SHARES_HEAP_DIVISOR = 12;
    private static final int LOADING_HEAP_DIVISOR = 20;
    private static final int WRITING_HEAP_DIVISOR = 32;
    private static final long WARNING_INTERVAL_NANOS = TimeUnit.MINUTES.toNanos(1);

    private final List<Account> accounts = new CopyOnWriteArrayList<>();
    private final Heap heap;
    private final long fewEntities;
    private final AtomicInteger typesInUse = new AtomicInteger();
    private final AtomicLong heldBytes = new AtomicLong();

    /** The part of the held bytes whose entities have been selected for eviction. */
    private final AtomicLong leavingBytes = new AtomicLong();

    /** The part of the held bytes that cannot exist, because less of the heap was in use than the estimates said. */
    private final AtomicLong excessBytes = new AtomicLong();

    private final AtomicLong writingBytes = new AtomicLong();
    private final SharedObjects sharedObjects = new SharedObjects();
    private final AtomicLong refusals = new AtomicLong();
    private final AtomicBoolean isEvicting = new AtomicBoolean();
    private volatile long heapBytes;
    private volatile long evictionBytes;
    private volatile long refusalBytes;
    private volatile int waitingCount;

    @GuardedBy("this")
    private EntityLimit limit;

    @GuardedBy("this")
    private long loadingBytes;

    @GuardedBy("this")
    private long reportedRefusals;

    @GuardedBy("this")
    private long nextWarningNanos = System.nanoTime();

    /** An entity that wants to load its data. The methods must return at once. */
    public interface Loader {
        /** Is called once, when a loader that has waited may begin. */
        void onRoom();

        /** Is called periodically while the loader waits and its type is full. */
        void onFull();
    }

    /** The permission to load one entity, which lasts until {@link Account#endLoad}. */
    public static final class Load {
        private final Loader loader;
        private final Object cause;

        /** Zero while the load waits. */
        private long bytes;

        /**
         * Creates a load.
         *
         * @param cause the kind of input that needs the entity. The kinds take turns, so that a burst of one delays no other.
         */
        public Load(Loader loader, Object cause) {
            this.cause = cause;
            this.loader = loader;
        }
    }

    public EntityMemory(long heapBytes) {
        this(heapBytes, new Heap());
    }

    EntityMemory(long heapBytes, Heap heap) {
        this.heap = heap;
        this.fewEntities = Math.max(INITIAL_LOADS, heap.maxBytes() / FEW_ENTITIES_HEAP_DIVISOR);
        this.heapBytes = heapBytes;
        this.limit = new EntityLimit(heapBytes, System.nanoTime());
        this.evictionBytes = limit.evictionBytes();
        this.refusalBytes = limit.refusalBytes();
    }

    /** Returns the memory of a real node. */
    public static EntityMemory of(ClassicActorSystemProvider system) {
        return ID.get(system);
    }

    /** Scales the limits down to those of a smaller heap, so that a test can reach them. */
    public synchronized void assumeHeap(long bytes) {
        heapBytes = bytes;
        limit = new EntityLimit(bytes, System.nanoTime());
        evictionBytes = limit.evictionBytes();
        refusalBytes = limit.refusalBytes();
    }

    /**
     * Opens the account of an entity type.
     *
     * @param evict selects entities of that many bytes for eviction, as far as there are any
     * @param isEvictable false if there never are any
     */
    public Account open(LongConsumer evict, boolean isEvictable) {
        Account account = new Account(evict, isEvictable);
        accounts.add(account);
        return account;
    }

    /** Returns the size beyond which entities are evicted. */
    public long limitBytes() {
        return evictionBytes;
    }

    /** Returns how many requests were refused because their type was full. */
    public long refusals() {
        return refusals.get();
    }

    private long stayingBytes() {
        return heldBytes.get() - leavingBytes.get() - excessBytes.get();
    }

    /** Discounts the estimates as far as the heap disproves them, and returns the bytes that are in use. */
    private long compareWithHeap() {
        long held = heldBytes.get();
        long used = heap.usedBytes();
        excessBytes.accumulateAndGet(Math.min(held, heldBytes.get()) - used, Math::max);
        return used;
    }

    /** Returns the occupancy for a {@link GrowthLimit}. A large eden is a sign of a heap with much room, and is discounted. */
    private double readOccupancy() {
        double occupancy = (double) heap.usedBytes() / heap.maxBytes();
        return occupancy <= GrowthLimit.MAX_UNEXPLAINED_OCCUPANCY
                ? occupancy
                : occupancy - Math.max(0, (double) heap.edenBytes() / heap.maxBytes() - MAX_COUNTED_EDEN);
    }

    /** Divides bytes among the types that have entities in memory. */
    private long shareOf(long bytes) {
        return bytes / Math.max(1, typesInUse.get());
    }

    /** Follows the heap, and continues what has waited. Is called several times a second. */
    public void tick(long nowNanos) {
        double occupancy = (double) compareWithHeap() / heap.maxBytes();
        double counted = readOccupancy();
        double collected = heap.collectedOldOccupancy();
        synchronized (this) {
            limit.update(nowNanos, heldBytes.get(), occupancy, collected);
            evictionBytes = limit.evictionBytes();
            refusalBytes = limit.refusalBytes();
            accounts.forEach(account -> account.updateGrowthLimit(counted));
            warnAboutRefusals(nowNanos);
        }
        evictExcess();
        for (Account account : accounts) {
            account.evictGrowth();
            account.updatePinnedBytes();
            if (waitingCount > 0 && account.isFull()) {
                account.waitingLoads().forEach(load -> load.loader.onFull());
            }
        }
        startWaitingLoads(FORCED_LOADS_PER_TICK);
        accounts.forEach(account -> account.writes.tick());
    }

    @GuardedBy("this")
    private void warnAboutRefusals(long nowNanos) {
        long total = refusals.get();
        if (total > reportedRefusals && nowNanos - nextWarningNanos >= 0) {
            LOG.warn(
                    "Refused {} requests to inactive entities, because entities that cannot be evicted hold about {} MiB of"
                            + " the heap. Find them with muster ctl memory, and add nodes or raise the heap. This"
                            + " warning appears at most once a minute.",
                    total - reportedRefusals,
                    stayingBytes() >> 20);
            reportedRefusals = total;
            nextWarningNanos = nowNanos + WARNING_INTERVAL_NANOS;
        }
    }

    /** Each type keeps a small share, so that it still serves from memory beside entities that cannot be evicted. */
    private void evictExcess() {
        if (stayingBytes() <= evictionBytes || !isEvicting.compareAndSet(false, true)) {
            return;
        }
        try {
            long shareBytes = shareOf(evictionBytes / 8);
            List<Map.Entry<Account, Long>> largestFirst = accounts.stream()
                    .map(account -> Map.entry(account, account.stayingBytes() - shareBytes))
                    .sorted(Map.Entry.comparingByValue(Comparator.reverseOrder()))
                    .toList();
            for (Map.Entry<Account, Long> surplus : largestFirst) {
                long bytes = Math.min(stayingBytes() - evictionBytes, surplus.getValue());
                if (bytes > 0 && surplus.getKey().isEvictable) {
                    surplus.getKey().evict.accept(bytes);
                }
            }
        } finally {
            isEvicting.set(false);
        }
    }

    private void startWaitingLoads(int forcedPerType) {
        if (waitingCount == 0) {
            return;
        }
        List<Load> started = new ArrayList<>();
        double occupancy = readOccupancy();
        synchronized (this) {
            for (Account account : accounts) {
                account.takeStartable(forcedPerType, occupancy, started);
            }
        }
        started.forEach(load -> load.loader.onRoom());
    }

    /** The memory of one entity type. */
    @SuppressWarnings({"GuardedBy", "NonAtomicVolatileUpdate"}) // The loads are guarded by the enclosing instance.
    public final class Account {
        private final LongConsumer evict;
        private final boolean isEvictable;
        private final AtomicLong ownBytes = new AtomicLong();
        private final AtomicLong ownLeavingBytes = new AtomicLong();
        private final WriteThrottle writes =
                new WriteThrottle(writingBytes, () -> heapBytes / WRITING_HEAP_DIVISOR, accounts::size);

        /** A moving average of the estimates. Concurrent updates may be lost. */
        private volatile long expectedBytes = ENTITY_BYTES;

        private volatile int estimateCount;

        /** What was left when the evictions of this type last ended without having made enough room. */
        private volatile long leftBytes;

        private final GrowthLimit growthLimit = new GrowthLimit();
        private volatile long growthLimitBytes = GrowthLimit.NONE;
        private final AtomicBoolean isEvictingGrowth = new AtomicBoolean();

        /** The waiting loads by their cause. The cause whose turn is next comes first, and no set is empty. */
        private final Map<Object, Set<Load>> waiting = new LinkedHashMap<>();

        private volatile int ownWaitingCount;
        private int loadCount;
        private long ownLoadingBytes;

        private Account(LongConsumer evict, boolean isEvictable) {
            this.isEvictable = isEvictable;
            this.evict = evict;
        }

        public SharedObjects sharedObjects() {
            return sharedObjects;
        }

        public WriteThrottle writes() {
            return writes;
        }

        public long bytes() {
            return ownBytes.get();
        }

        private long stayingBytes() {
            return ownBytes.get() - ownLeavingBytes.get();
        }

        public long expectedBytes() {
            return expectedBytes;
        }

        /** Returns how many entities of other types wait to load their data. The result may be stale. */
        public int waitingCountOfOthers() {
            return Math.max(0, waitingCount - ownWaitingCount);
        }

        /** Returns the size of the entities that eviction has not removed. An entity that is leaving may still grow. */
        private long pinnedBytes() {
            return isEvictable ? Math.min(leftBytes, stayingBytes()) : stayingBytes();
        }

        private void updatePinnedBytes() {
            long bytes = ownBytes.get();
            if (EntityMemory.this.stayingBytes() <= evictionBytes && bytes <= growthLimitBytes) {
                leftBytes = 0;
            } else {
                leftBytes = ownLeavingBytes.get() == 0 ? bytes : pinnedBytes();
            }
        }

        private long fewBytes() {
            return fewEntities * expectedBytes;
        }

        /** Returns the size up to which the type starts entities although others have used up the room. */
        private long shareBytes() {
            return shareOf(Math.min(heapBytes / SHARES_HEAP_DIVISOR, refusalBytes / 2));
        }

        /** Returns whether entities that cannot be evicted leave no room for one of this type. */
        public boolean isFull() {
            return isFullByEstimates() || isExhaustingHeap();
        }

        private boolean isFullByEstimates() {
            long maxBytes = refusalBytes - Math.min(expectedBytes, refusalBytes / 4);
            return EntityMemory.this.stayingBytes() > maxBytes
                    && pinnedBytes() > shareBytes()
                    && compareWithHeap() > maxBytes
                    && EntityMemory.this.stayingBytes() > maxBytes;
        }

        /** The heap may be full of garbage, so a type that outgrows its limit is refused only after a collection. */
        private boolean isExhaustingHeap() {
            return pinnedBytes() - fewBytes() > growthLimitBytes
                    && Math.min(heap.collectedBytes(), heap.usedBytes()) > EXHAUSTED_OCCUPANCY * heap.maxBytes();
        }

        private void updateGrowthLimit(double occupancy) {
            long bytes = stayingBytes();
            growthLimit.update(occupancy, (double) heldBytes.get() / heap.maxBytes(), bytes, bytes <= fewBytes());
            growthLimitBytes = growthLimit.bytes();
        }

        private void evictGrowth() {
            if (isEvictable && stayingBytes() > growthLimitBytes && isEvictingGrowth.compareAndSet(false, true)) {
                try {
                    long bytes = stayingBytes() - growthLimitBytes;
                    if (bytes > 0) {
                        evict.accept(bytes);
                    }
                } finally {
                    isEvictingGrowth.set(false);
                }
            }
        }

        public void recordRefusal() {
            refusals.incrementAndGet();
        }

        /** Records the size of an entity that has recently started, as a guide to that of the next ones. */
        public void recordEstimate(long bytes) {
            int count = Math.min(estimateCount + 1, Short.MAX_VALUE);
            estimateCount = count;
            expectedBytes = Math.max(ENTITY_BYTES, expectedBytes + (bytes - expectedBytes) / Math.min(count, 64));
        }

        /** Records a change in the size of an entity. */
        public void add(long bytes) {
            long own = ownBytes.addAndGet(bytes);
            if (own == 0 || own == bytes) {
                typesInUse.addAndGet(Long.signum(bytes));
            }
            heldBytes.addAndGet(bytes);
            if (bytes > 0) {
                evictGrowth();
                evictExcess();
            } else {
                if (excessBytes.get() > 0) { // These may have been the bytes that did not exist.
                    excessBytes.updateAndGet(excess -> Math.max(0, excess + bytes));
                }
                startWaitingLoads(0);
            }
        }

        /** Records that entities were selected for eviction or, if negative, that they have left or are staying. */
        public void addLeaving(long bytes) {
            if (bytes != 0) {
                ownLeavingBytes.addAndGet(bytes);
                leavingBytes.addAndGet(bytes);
            }
        }

        /** Returns true if a load may begin now. Otherwise it waits for {@link Loader#onRoom}. */
        public boolean tryBeginLoad(Load load) {
            double occupancy = readOccupancy();
            synchronized (EntityMemory.this) {
                updateGrowthLimit(occupancy);
                if (waiting.isEmpty() && hasRoom()) {
                    begin(load);
                    return true;
                }
                waiting.computeIfAbsent(load.cause, cause -> new LinkedHashSet<>())
                        .add(load);
                ownWaitingCount++;
                waitingCount++;
            }
            startWaitingLoads(0); // Memory may have been released just before the count became visible.
            return false;
        }

        /** Ends a load, whether it has begun or not. Must be called once for each. */
        public void endLoad(Load load) {
            synchronized (EntityMemory.this) {
                if (load.bytes == 0) {
                    removeWaiting(load);
                } else {
                    ownLoadingBytes -= load.bytes;
                    loadingBytes -= load.bytes;
                    loadCount--;
                }
            }
            startWaitingLoads(0);
        }

        private void removeWaiting(Load load) {
            Set<Load> loads = Objects.requireNonNull(waiting.get(load.cause));
            loads.remove(load);
            if (loads.isEmpty()) {
                waiting.remove(load.cause);
            }
            ownWaitingCount--;
            waitingCount--;
        }

        private boolean hasRoom() {
            long bytes = Math.min(expectedBytes, refusalBytes / 4);
            return loadCount < INITIAL_LOADS + 2 * estimateCount
                    && (loadCount == 0 || loadingBytes + bytes <= heapBytes / LOADING_HEAP_DIVISOR)
                    && (heldBytes.get() - excessBytes.get() + loadingBytes + bytes <= refusalBytes
                            || ownBytes.get() + ownLoadingBytes <= shareBytes())
                    && hasRoomInHeap()
                    && !isExhaustingHeap();
        }

        /** The heap does not show the entities that are loading yet, and still has those that they replace. */
        private boolean hasRoomInHeap() {
            long replacedBytes = Math.min(ownLeavingBytes.get(), Math.max(0, ownBytes.get() - growthLimitBytes));
            return ownLoadingBytes + replacedBytes <= fewBytes() + ownBytes.get() * growthLimit.safeGrowth();
        }

        private void begin(Load load) {
            load.bytes = expectedBytes;
            ownLoadingBytes += load.bytes;
            loadingBytes += load.bytes;
            loadCount++;
        }

        private void takeStartable(int forced, double occupancy, List<Load> started) {
            if (waiting.isEmpty()) {
                return;
            }
            updateGrowthLimit(occupancy);
            int forcedCount = forced > 0 && (isEvictable || !isFull()) ? forced : 0;
            for (int count = 0; !waiting.isEmpty() && (hasRoom() || count < forcedCount); count++) {
                Load load = waiting.values().iterator().next().iterator().next();
                removeWaiting(load);
                Set<Load> others = waiting.remove(load.cause);
                if (others != null) {
                    waiting.put(load.cause, others);
                }
                begin(load);
                started.add(load);
            }
        }

        private List<Load> waitingLoads() {
            synchronized (EntityMemory.this) {
                return waiting.values().stream().flatMap(Set::stream).toList();
            }
        }
    }
}
