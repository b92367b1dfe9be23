package dev.muster.runtime.coordination;

import dev.muster.testkit.history.History;
import dev.muster.testkit.history.Operation;
import dev.muster.testkit.history.Result;
import java.util.ArrayList;
import java.util.Comparator;
import java.util.List;
import java.util.Map;
import java.util.SortedMap;
import java.util.SplittableRandom;
import java.util.TreeMap;
import java.util.stream.IntStream;

/**
 * One simulation run in which three nodes with two callers each contend for a lock through the real {@link NodeClaims}
 * and {@link LockState}, while nodes lose their leases and are replaced, and the clock jumps. The history models the
 * lock as a register that its holder sets from "free" to its own name and back.
 */
final class LockRun {
    private final SplittableRandom random;
    private final Defect defect;
    private final SimulatedEntity<LockState> entity;
    private final History history;
    private final int capacity;
    private final List<Run> runs = new ArrayList<>();
    private long lastToken;
    private int taken;

    LockRun(long seed, Defect defect) {
        this.random = new SplittableRandom(seed);
        this.defect = defect;
        this.entity = new SimulatedEntity<>(random, defect, LockState.EMPTY);
        this.history = entity.history();
        this.capacity = seed % 4 == 3 ? 3 : 1;
    }

    void run() {
        history.attempt("start", new Operation.CompareAndSet("lock", null, "free"), () -> true);
        IntStream.range(0, 3).forEach(each -> runs.add(new Run()));
        random.longs(random.nextInt(6), 0, SimulatedEntity.CALM)
                .forEach(time -> entity.after(
                        time, () -> runs.get(random.nextInt(runs.size())).fallSilent()));
        entity.run();
        SimulatedEntity.require(
                entity.stored().withoutTerminatedNodes(this::hasEnded).claims().isEmpty(), "a claim is left behind");
        SimulatedEntity.require(
                runs.stream().allMatch(run -> run.isRemoved || run.calls.isEmpty()), "a waiter is forgotten");
    }

    private boolean hasEnded(long node) {
        Run run = runs.get((int) node - 1);
        return defect == Defect.SILENT_NODE_LOSES_ITS_LOCK
                ? run.isSilent
                : run.isRemoved && defect != Defect.REMOVED_NODE_KEEPS_ITS_LOCK;
    }

    private LockState handle(LockState stored, long node, NodeClaims.SendRequest request) {
        Map<Long, Long> versions = new TreeMap<>(stored.versions());
        if (defect == Defect.LATE_STATEMENTS_COUNT) {
            versions.replace(node, 0L);
        }
        LockState state =
                new LockState(defect == Defect.TOKEN_IS_NOT_STORED ? 0 : stored.lastToken(), stored.claims(), versions);
        LockState stated = request.isPoll() ? state : state.withNodeClaims(node, request.version(), request.claims());
        Comparator<LockClaim> order = defect == Defect.LAST_WAITER_FIRST
                ? Comparator.comparing(claim -> -stated.claims().indexOf(claim))
                : LockState.BY_ARRIVAL;
        return stated.withoutTerminatedNodes(this::hasEnded).grantWaitingClaims(order, random.nextInt(1000));
    }

    private static final class Call {
        private final LockClaim claim;
        private final String name;
        private long operation;
        private boolean isHolding;

        Call(LockClaim claim) {
            this.claim = claim;
            this.name = claim.node() + "-" + claim.number();
        }
    }

    private final class Run {
        private final long node = runs.size() + 1L;
        private final NodeClaims claims = new NodeClaims();
        private final SortedMap<Long, Call> calls = new TreeMap<>();
        private long version;
        private boolean isSilent;
        private boolean isRemoved;

        Run() {
            entity.after(1, this::acquire);
            entity.after(2, this::acquire);
        }

        /** Simulates a kill, pause or partition. The node either recovers in time or is replaced by a new node. */
        void fallSilent() {
            if (isSilent) {
                return;
            }
            isSilent = true;
            entity.after(random.nextInt(200), () -> {
                isRemoved = random.nextBoolean();
                isSilent = isRemoved;
                if (isRemoved) {
                    if (defect != Defect.HOLDER_IGNORES_ITS_LEASE) {
                        calls.values().forEach(this::end);
                    }
                    runs.add(new Run());
                }
            });
        }

        private void awake(Runnable step) {
            if (!isSilent) {
                step.run();
            } else if (!isRemoved) {
                entity.after(10, () -> awake(step));
            }
        }

        private void acquire() {
            if (entity.isCalm()) {
                return;
            }
            Call call = new Call(new LockClaim(node, ++version, 1 + random.nextInt(capacity), capacity, 0));
            calls.put(version, call);
            call.operation = history.invoke(call.name, new Operation.CompareAndSet("lock", "free", call.name));
            if (random.nextInt(3) == 0) {
                entity.after(random.nextInt(100), () -> awake(() -> release(call)));
            }
            carryOut(claims.addClaim(call.claim));
        }

        private void granted(Call call, long token) {
            call.isHolding = true;
            taken += call.claim.permits();
            SimulatedEntity.require(taken <= capacity, "too many hold it");
            SimulatedEntity.require(
                    calls.headMap(call.claim.number()).values().stream().allMatch(earlier -> earlier.isHolding),
                    "a waiter was passed");
            if (capacity == 1) {
                SimulatedEntity.require(token > lastToken, "a token has not grown");
                lastToken = token;
                history.ok(call.operation, new Result.Swapped());
            } else {
                history.fail(call.operation, "a semaphore is no register");
            }
            entity.after(random.nextInt(40), () -> awake(() -> release(call)));
        }

        private void release(Call call) {
            if (calls.remove(call.claim.number()) != null) {
                end(call);
                carryOut(claims.removeClaim(call.claim.number(), ++version));
                entity.after(random.nextInt(100), () -> awake(this::acquire));
            }
        }

        private void end(Call call) {
            if (!call.isHolding) {
                history.fail(call.operation, "gave up");
                return;
            }
            taken -= call.claim.permits();
            if (capacity == 1) {
                history.attempt(call.name, new Operation.CompareAndSet("lock", call.name, "free"), () -> true);
            }
        }

        private void carryOut(List<NodeClaims.Output> outputs) {
            for (NodeClaims.Output output : outputs) {
                if (output instanceof NodeClaims.Granted grant) {
                    granted(calls.get(grant.claimNumber()), grant.token());
                } else if (output instanceof NodeClaims.SendRequest request) {
                    entity.after(request.isPoll() ? random.nextInt(30) : request.delayMillis(), () -> ask(request));
                }
            }
        }

        private void ask(NodeClaims.SendRequest request) {
            entity.ask(
                    state -> handle(state, node, request),
                    state -> awake(() -> carryOut(
                            claims.onReply(request, state.grantsForNode(node, other -> random.nextInt(50) > 0)))),
                    () -> awake(() -> carryOut(claims.onRequestFailed(request))));
        }
    }
}
