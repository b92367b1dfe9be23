package dev.muster.entities.foundation.memory;

import dev.muster.membership.log.OneLineLogger;
import dev.muster.membership.marker.GuardedBy;
import dev.muster.membership.threads.PerSystemExtensionId;
import java.lang.management.ManagementFactory;
import java.lang.management.MemoryPoolMXBean;
import java.lang.management.MemoryType;
import java.lang.management.MemoryUsage;
import java.util.ArrayList;
import java.util.Comparator;
import java.util.Iterator;
import java.util.LinkedHashSet;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.concurrent.CopyOnWriteArrayList;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.atomic.AtomicBoolean;
import java.util.concurrent.atomic.AtomicLong;
import java.util.function.LongConsumer;
import org.apache.pekko.actor.ClassicActorSystemProvider;
import org.apache.pekko.actor.Extension;
import org.slf4j.Logger;

/**
 * Bounds the heap that the entities of one node hold, by the estimates of {@link HeapWalk}. There are three rules:
 *
 * <ul>
 *   <li>Beyond the {@link EntityLimit}, entities are evicted, starting with the type that holds the most.
 *   <li>An entity waits before it loads its data, for as long as the expected result would not fit.
 *   <li>The node <em>is full</em> if entities that cannot be evicted leave no room. It then refuses to start others.
 * </ul>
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

    private static final int LOADING_HEAP_DIVISOR = 20;
    private static final int WRITING_HEAP_DIVISOR = 32;
    private static final long WARNING_INTERVAL_NANOS = TimeUnit.MINUTES.toNanos(1);

    private final List<Account> accounts = new CopyOnWriteArrayList<>();
    private final List<MemoryPoolMXBean> oldGeneration = ManagementFactory.getMemoryPoolMXBeans().stream()
            .filter(pool -> pool.getType() == MemoryType.HEAP && pool.isUsageThresholdSupported())
            .toList();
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

        /** Is called periodically while the loader waits and the node is full. */
        void onFull();
    }

    /** The permission to load one entity, which lasts until {@link Account#endLoad}. */
    public static final class Load {
        private final Loader loader;

        /** Zero while the load waits. */
        private long bytes;

        public Load(Loader loader) {
            this.loader = loader;
        }
    }

    public EntityMemory(long heapBytes) {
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

    /** Returns how many requests were refused because the node was full. */
    public long refusals() {
        return refusals.get();
    }

    private long stayingBytes() {
        return heldBytes.get() - leavingBytes.get() - excessBytes.get();
    }

    /** Discounts the estimates as far as the heap disproves them, and returns the bytes that are in use. */
    private long compareWithHeap() {
        long held = heldBytes.get();
        long used = Runtime.getRuntime().totalMemory() - Runtime.getRuntime().freeMemory();
        excessBytes.accumulateAndGet(Math.min(held, heldBytes.get()) - used, Math::max);
        return used;
    }

    /** Follows the heap, and continues what has waited. Is called several times a second. */
    public void tick(long nowNanos) {
        double occupancy = (double) compareWithHeap() / Runtime.getRuntime().maxMemory();
        double collected = readCollectedOccupancy();
        synchronized (this) {
            limit.update(nowNanos, heldBytes.get(), occupancy, collected);
            evictionBytes = limit.evictionBytes();
            refusalBytes = limit.refusalBytes();
            warnAboutRefusals(nowNanos);
        }
        evictExcess();
        for (Account account : accounts) {
            if (waitingCount > 0 && account.isFull()) {
                account.waitingLoads().forEach(load -> load.loader.onFull());
            }
        }
        startWaitingLoads(FORCED_LOADS_PER_TICK);
        accounts.forEach(account -> account.writes.tick());
    }

    private double readCollectedOccupancy() {
        double highest = 0;
        for (MemoryPoolMXBean pool : oldGeneration) {
            MemoryUsage usage = pool.getCollectionUsage();
            if (usage != null && usage.getMax() > 0) {
                highest = Math.max(highest, (double) usage.getUsed() / usage.getMax());
            }
        }
        return highest;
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
            long shareBytes = evictionBytes / 8 / accounts.size();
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
        synchronized (this) {
            for (Account account : accounts) {
                account.takeStartable(forcedPerType, started);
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
        private final Set<Load> waiting = new LinkedHashSet<>();
        private int loadCount;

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

        /** Returns whether entities that cannot be evicted leave no room for one of this type. */
        public boolean isFull() {
            long maxBytes = refusalBytes - Math.min(expectedBytes, refusalBytes / 4);
            return EntityMemory.this.stayingBytes() > maxBytes
                    && compareWithHeap() > maxBytes
                    && EntityMemory.this.stayingBytes() > maxBytes;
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
            ownBytes.addAndGet(bytes);
            heldBytes.addAndGet(bytes);
            if (bytes > 0) {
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
            synchronized (EntityMemory.this) {
                if (waiting.isEmpty() && hasRoom()) {
                    begin(load);
                    return true;
                }
                waiting.add(load);
                waitingCount++;
            }
            startWaitingLoads(0); // Memory may have been released just before the count became visible.
            return false;
        }

        /** Ends a load, whether it has begun or not. Must be called once for each. */
        public void endLoad(Load load) {
            synchronized (EntityMemory.this) {
                if (load.bytes == 0) {
                    waiting.remove(load);
                    waitingCount--;
                } else {
                    loadingBytes -= load.bytes;
                    loadCount--;
                }
            }
            startWaitingLoads(0);
        }

        private boolean hasRoom() {
            long bytes = Math.min(expectedBytes, refusalBytes / 4);
            return loadCount < INITIAL_LOADS + 2 * estimateCount
                    && (loadCount == 0 || loadingBytes + bytes <= heapBytes / LOADING_HEAP_DIVISOR)
                    && heldBytes.get() - excessBytes.get() + loadingBytes + bytes <= refusalBytes;
        }

        private void begin(Load load) {
            load.bytes = expectedBytes;
            loadingBytes += load.bytes;
            loadCount++;
        }

        private void takeStartable(int forced, List<Load> started) {
            int forcedCount = forced > 0 && (isEvictable || !isFull()) ? forced : 0;
            Iterator<Load> loads = waiting.iterator();
            for (int count = 0; loads.hasNext() && (hasRoom() || count < forcedCount); count++) {
                Load load = loads.next();
                loads.remove();
                waitingCount--;
                begin(load);
                started.add(load);
            }
        }

        private List<Load> waitingLoads() {
            synchronized (EntityMemory.this) {
                return List.copyOf(waiting);
            }
        }
    }
}
