package dev.muster.entities.foundation.threads;

import dev.muster.membership.threads.NodeThreads;
import dev.muster.sharding.Overloaded;
import java.util.Map;
import java.util.Set;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.FutureTask;
import java.util.concurrent.Semaphore;
import java.util.concurrent.ThreadFactory;
import java.util.concurrent.ThreadPoolExecutor;
import java.util.function.Supplier;
import org.jspecify.annotations.Nullable;

/**
 * Runs the {@code pipeBlocking} and {@code callBlocking} calls of one entity type, so that calls that hang delay no
 * other type. Each call gets a virtual thread on JDK 21 and later; before that, calls queue for a bounded pool. The
 * calls under each rate limit have a pool of their own, because their permits would expire behind other calls. Thread
 * safe.
 */
public final class BlockingCalls implements EntityExecutor.BlockingCallStarter {
    /** The limit on running and queued calls together. */
    static final int MAX_CALLS = 10_000;

    private static final ThreadLocal<Boolean> IS_IN_CALL = ThreadLocal.withInitial(() -> false);

    private final String typeName;
    private final ThreadFactory threadFactory;

    private final Supplier<ThreadPoolExecutor> poolFactory;

    /** By name. Empty with virtual threads. */
    private final Map<String, ThreadPoolExecutor> pools = new ConcurrentHashMap<>();

    private final Semaphore permits = new Semaphore(MAX_CALLS);
    private final Set<Call> calls = ConcurrentHashMap.newKeySet();
    private volatile boolean isStopped;

    BlockingCalls(String typeName, int platformThreads, NodeThreads threads) {
        this.typeName = typeName;
        this.threadFactory = threads.isolated("muster-blocking-" + typeName);
        this.poolFactory = () -> threads.newFixedPool(threadFactory, platformThreads, MAX_CALLS);
    }

    /**
     * Starts a call, which must not throw.
     *
     * @return an action that interrupts the call, or prevents it if it has not begun
     * @throws Overloaded if the type has {@value #MAX_CALLS} calls in progress, or the node has stopped
     */
    @Override
    public Runnable start(String poolName, Runnable work) {
        if (isStopped) {
            throw new Overloaded("The node has stopped, so the blocking call of " + typeName + " was not made");
        }
        ThreadPoolExecutor pool =
                NodeThreads.HAS_VIRTUAL_THREADS ? null : pools.computeIfAbsent(poolName, any -> poolFactory.get());
        if (!permits.tryAcquire()) {
            throw new Overloaded(typeName + " has " + MAX_CALLS
                    + " blocking calls in progress on this node, so this one was not made");
        }
        Call call = new Call(work, pool);
        calls.add(call);
        try {
            if (pool == null) {
                threadFactory.newThread(call).start();
            } else {
                pool.execute(call);
            }
        } catch (Throwable noThread) {
            call.release();
            throw noThread;
        }
        return call::abort;
    }

    /** Returns whether the current thread runs an entity's blocking call. */
    public static boolean isInCall() {
        return IS_IN_CALL.get();
    }

    int inProgressCount() {
        return calls.size();
    }

    void stop() {
        isStopped = true;
        calls.forEach(Call::abort);
        pools.values().forEach(ThreadPoolExecutor::shutdown);
    }

    private final class Call extends FutureTask<@Nullable Void> {
        private final @Nullable ThreadPoolExecutor pool;

        Call(Runnable work, @Nullable ThreadPoolExecutor pool) {
            super(work, null);
            this.pool = pool;
        }

        /** A call that ignores its interrupt keeps its permit, because it keeps its thread. */
        @Override
        public void run() {
            try {
                IS_IN_CALL.set(true);
                super.run();
            } finally {
                release();
            }
        }

        void abort() {
            if (cancel(true) && pool != null && pool.remove(this)) {
                release();
            }
        }

        void release() {
            if (calls.remove(this)) {
                permits.release();
            }
        }
    }
}
