package dev.muster.sharding.release;

import dev.muster.membership.log.OneLineLogger;
import dev.muster.sharding.codec.OtherRelease;
import dev.muster.sharding.codec.Protocols;
import dev.muster.sharding.codec.Rollout;
import dev.muster.sharding.codec.TypeProtocol;
import dev.muster.sharding.schema.Forms;
import java.util.Collection;
import java.util.List;
import java.util.Set;
import java.util.SortedMap;
import java.util.TreeMap;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CompletionStage;
import java.util.concurrent.Executor;
import java.util.concurrent.TimeUnit;
import java.util.function.BooleanSupplier;
import java.util.function.Function;
import java.util.function.Supplier;
import java.util.function.UnaryOperator;
import org.apache.pekko.actor.ActorSystem;
import org.apache.pekko.actor.ExtendedActorSystem;
import org.slf4j.Logger;

/**
 * Keeps the entity types of this node in line with the store's contract: reads it before the node serves, and settles it anew once all members are of
 * this release. Thread safe.
 */
public final class Releases {
    private static final Logger LOG = OneLineLogger.of(Releases.class);
    private static final long RETRY_MILLIS = 100;
    private static final int MOST_TRIES = 300;

    private final String protocolHash;
    private final Supplier<Collection<TypeProtocol>> types;
    private final Function<String, Rollout> rollouts;
    private final ContractStore store;
    private final Executor later;
    /** As it was read or written last. */
    private volatile Contract known = Contract.NONE;

    private volatile boolean isNew;

    /** The protocol hashes of the members of other releases. Guarded by this. */
    private Set<String> memberHashes = Set.of();

    /** The contract from which the protocols of those members are taken; it may be newer than {@link #known}. Guarded by this. */
    private Contract latest = Contract.NONE;

    /** This node's release cannot serve what is stored. */
    public static final class UnreadableStore extends IllegalStateException {
        private static final long serialVersionUID = 1L;

        UnreadableStore(List<String> losses) {
            super("this release would lose what is stored: " + String.join(". ", losses)
                    + ". If a later release has written it, start that one, or one after it");
        }
    }

    /** For the entity types that this actor system hosts by now. */
    public Releases(ActorSystem system, String protocolHash) {
        this(
                protocolHash,
                Protocols.of(system)::all,
                Protocols.of(system)::rollout,
                new DurableContractStore(system),
                CompletableFuture.delayedExecutor(RETRY_MILLIS, TimeUnit.MILLISECONDS));
    }

    /** Tries again by {@code later}. */
    Releases(
            String protocolHash,
            Supplier<Collection<TypeProtocol>> types,
            Function<String, Rollout> rollouts,
            ContractStore store,
            Executor later) {
        this.protocolHash = protocolHash;
        this.types = types;
        this.rollouts = rollouts;
        this.store = store;
        this.later = later;
    }

    /**
     * Reads the contract without changing it.
     *
     * @return fails as {@link #agree} does; an empty contract if no type of this node stores anything
     */
    public CompletionStage<Contract> read() {
        return replace(UnaryOperator.identity(), () -> false, MOST_TRIES);
    }

    /**
     * Compares what is stored with what this node's entities can read, and has them write what the contract can read.
     *
     * @return fails with {@link UnreadableStore} if something would be lost; tries for half a minute if the store fails
     */
    public CompletionStage<Contract> agree() {
        return replace(found -> found.joinedBy(types()).withRelease(protocolHash, types()), () -> true, MOST_TRIES)
                .thenApply(contract -> {
                    apply(contract);
                    return contract;
                });
    }

    /**
     * Checks stored requests against the releases of these members from now on.
     *
     * @param hashes the protocol hashes of the members that differ from this node
     * @return false if the protocol of one of them is not known, which {@link #reloadJoined} may change
     */
    synchronized boolean setMembers(Set<String> hashes) {
        if (!hashes.equals(memberHashes)) {
            memberHashes = Set.copyOf(hashes);
            updateOtherReleases(latest);
        }
        return latest.joined().keySet().containsAll(hashes);
    }

    /** Reads the protocols that other releases have added to the contract before they joined. */
    CompletionStage<Void> reloadJoined() {
        return read().thenAccept(this::addJoined);
    }

    /** Takes only the protocols, because the contract may have been settled while it was being read. */
    private synchronized void addJoined(Contract found) {
        SortedMap<String, List<String>> joined = new TreeMap<>(latest.joined());
        joined.putAll(found.joined());
        updateOtherReleases(new Contract(latest.types(), latest.steps(), latest.absent(), joined));
    }

    private synchronized void updateOtherReleases(Contract contract) {
        latest = contract;
        List<OtherRelease> others = contract.otherReleases(types(), memberHashes);
        types().forEach(type -> rollouts.apply(type.name()).setOtherReleases(others));
    }

    /** Another release has come: what is stored may have been written by it. */
    void mixed() {
        for (TypeProtocol type : types()) {
            Rollout rollout = rollouts.apply(type.name());
            rollout.set(rollout.reader(), true);
        }
    }

    /** From now on, follows the members of the cluster; once, when the node is up. */
    public void follow(ExtendedActorSystem system, boolean isHeld) {
        for (TypeProtocol type : types()) {
            Forms reader = rollouts.apply(type.name()).reader();
            if (reader != null) {
                RolloutCheck.waiting(reader, type).forEach(LOG::warn);
            }
        }
        known.missingSteps(types()).forEach(LOG::warn);
        system.systemActorOf(ReleaseActor.props(this, protocolHash, isHeld), "muster-release");
    }

    /** Whether another release counts for some type. */
    boolean isUnsettled() {
        return isNew()
                || types().stream().anyMatch(type -> rollouts.apply(type.name()).isUnderWay());
    }

    /** Whether the contract is that of another release, which has other forms or other types. */
    boolean isNew() {
        return isNew;
    }

    /**
     * Makes this release that of the contract.
     *
     * @param isAlone whether all members are of this release; asked again when the contract has been written, as one of another release that was
     *     not seen before then reads the contract once more before it serves
     * @return whether this node writes for its own release alone from now on
     */
    CompletionStage<Boolean> settle(BooleanSupplier isAlone) {
        return replace(found -> found.settledBy(types()), isAlone, MOST_TRIES).thenApply(contract -> {
            if (!isAlone.getAsBoolean()) {
                return false;
            }
            apply(contract);
            return true;
        });
    }

    /** Another node may read or replace the contract at the same time, and a store may be slow to start. */
    private CompletionStage<Contract> replace(UnaryOperator<Contract> step, BooleanSupplier isWanted, int triesLeft) {
        return replaced(step, isWanted).exceptionallyCompose(failure -> {
            if (triesLeft == 0 || failure.getCause() instanceof UnreadableStore) {
                return CompletableFuture.failedFuture(failure);
            }
            return CompletableFuture.supplyAsync(() -> triesLeft - 1, later)
                    .thenCompose(left -> replace(step, isWanted, left));
        });
    }

    private CompletionStage<Contract> replaced(UnaryOperator<Contract> step, BooleanSupplier isWanted) {
        if (types().stream().noneMatch(type -> type.forms().isStored())) {
            return CompletableFuture.completedFuture(Contract.NONE);
        }
        return store.read().thenCompose(found -> {
            List<String> losses = found.contract().losses(types());
            if (!losses.isEmpty()) {
                throw new UnreadableStore(losses);
            }
            Contract next = step.apply(found.contract());
            return next.equals(found.contract()) || !isWanted.getAsBoolean()
                    ? CompletableFuture.completedFuture(found.contract())
                    : store.replace(found, next).thenApply(done -> next);
        });
    }

    private void apply(Contract contract) {
        known = contract;
        isNew = !contract.isSettledFor(types());
        updateOtherReleases(contract);
        for (TypeProtocol type : types()) {
            Forms reader = contract.readerOf(type.name())
                    .filter(forms -> !forms.lines().equals(type.forms().lines()))
                    .orElse(null);
            Contract.Terms terms = contract.types().get(type.name());
            rollouts.apply(type.name()).set(reader, terms != null && terms.isContested());
        }
    }

    private Collection<TypeProtocol> types() {
        return types.get();
    }
}
