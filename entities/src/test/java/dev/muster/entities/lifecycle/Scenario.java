package dev.muster.entities.lifecycle;

import dev.muster.entities.foundation.request.RequestObstacle;
import java.util.ArrayDeque;
import java.util.ArrayList;
import java.util.Deque;
import java.util.List;

/**
 * Drives the lifecycle of a stored entity. It feeds back the outputs that have an immediate result, so a test supplies
 * only the messages, the store's results and the conditions. Each step returns all outputs that it has caused.
 */
final class Scenario implements Conditions {
    boolean hasLease = true;
    boolean isRemembered;
    boolean isShardStopping;
    boolean isShardStopped;
    boolean isPastStopDeadline;
    boolean canRestart = true;
    boolean hasBacklog;
    boolean hasDueWork;
    boolean isErased;
    boolean isWatched;
    boolean hasBackgroundWork;
    boolean isEvictionCanceled;

    private final Lifecycle lifecycle = new Lifecycle();
    private final Deque<Input> stash = new ArrayDeque<>();
    private final List<Output> performed = new ArrayList<>();

    /** The next output of this kind starts a write. */
    Output writesIn;

    /** Whether the next handler erases the entity. */
    boolean erases;

    Phase phase() {
        return lifecycle.phase();
    }

    /** Brings the entity into memory. */
    void activate() {
        receive(Input.Control.ACTIVATE);
        while (phase() != Phase.ACTIVE) {
            storeAnswers(StoreResult.SUCCEEDED);
        }
    }

    List<Output> receive(Input input) {
        perform(lifecycle.receive(input, this), input);
        return finishStep();
    }

    List<Output> storeAnswers(StoreResult result) {
        boolean isList = phase() == Phase.REGISTERING || phase() == Phase.MARKING || phase() == Phase.UNREGISTERING;
        perform(
                isList
                        ? lifecycle.onRememberedListUpdated(result == StoreResult.SUCCEEDED, this)
                        : lifecycle.onStoreResult(result, this),
                null);
        return finishStep();
    }

    List<Output> queryArrives() {
        perform(lifecycle.beforeDormantQuery(), null);
        return finishStep();
    }

    List<Output> handlerFails(boolean wasStoredWork) {
        perform(lifecycle.onHandlerFailed(wasStoredWork), null);
        return finishStep();
    }

    private List<Output> finishStep() {
        while (lifecycle.canUnstash() && !stash.isEmpty()) {
            Input next = stash.remove();
            perform(lifecycle.receive(next, this), next);
        }
        perform(lifecycle.onQueueDrained(this), null);
        List<Output> outputs = List.copyOf(performed);
        performed.clear();
        return outputs;
    }

    private void perform(List<Output> outputs, Input input) {
        for (Output output : outputs) {
            performed.add(output);
            if (output == writesIn) {
                writesIn = null;
                lifecycle.onWriteStarted();
            } else if (output == Output.HANDLE && erases) {
                erases = false;
                lifecycle.onErasureStarted(isRemembered);
            }
            switch (output) {
                case STASH -> stash.add(input);
                case PUT_BACK -> stash.addFirst(input);
                case ANSWER_PROBES,
                        CLEAR_QUEUE,
                        REFUSE_QUEUED_AS_START_FAILED,
                        REFUSE_QUEUED_AS_STOPPED,
                        REFUSE_QUEUED_DURING_BACKOFF -> stash.clear();
                default -> {}
            }
            perform(resultOf(output), input);
        }
    }

    private List<Output> resultOf(Output output) {
        return switch (output) {
            case HANDLE -> lifecycle.onInputHandled();
            case CREATE_INSTANCE -> lifecycle.onInstanceCreated(true, this);
            case FINISH_RECOVERY -> lifecycle.onRecovered(hasDueWork, isErased, this);
            case CHECK_DORMANCY -> lifecycle.onDormancyChecked(isWatched, this);
            case ANSWER_PROBES -> lifecycle.onProbeAnswered();
            case FAIL_START -> lifecycle.onStartFailed(RequestObstacle.STORE_FAILED, this);
            case FAIL_START_WITHOUT_LEASE -> lifecycle.onStartFailed(RequestObstacle.NO_LEASE, this);
            case FAIL_REJECTED_WRITE -> lifecycle.onHandlerFailed(false);
            case COMPLETE_ERASURE -> lifecycle.onErasureCompleted(this);
            case CHECK_BACKOFF -> lifecycle.restartOrBackOff(this);
            case CONFIRM_EVICTION -> isEvictionCanceled ? List.of() : lifecycle.onEvictionConfirmed(this);
            case DRAIN -> lifecycle.onDrainChecked(hasBackgroundWork, this);
            case STORE_DELIVERY_PROGRESS -> lifecycle.onProgressChecked();
            case CHECK_PASSIVATION -> lifecycle.finishPassivation(this);
            default -> List.of();
        };
    }

    @Override
    public boolean hasEarlierResults() {
        return stash.contains(Input.OwnWork.PIPE_RESULT);
    }

    @Override
    public boolean hasQueuedRequests() {
        return stash.stream().anyMatch(input -> input instanceof Input.Request || input == Input.Poll.POLL);
    }

    @Override
    public boolean hasQueuedWork() {
        return hasBacklog || stash.stream().anyMatch(Lifecycle::requiresActivation);
    }

    @Override
    public boolean hasQueuedCommands() {
        return hasBacklog || stash.stream().anyMatch(Lifecycle::revives);
    }

    @Override
    public boolean hasOnPassivate() {
        return true;
    }

    @Override
    public boolean hasLease() {
        return hasLease;
    }

    @Override
    public boolean isRemembered() {
        return isRemembered;
    }

    @Override
    public boolean isShardStopping() {
        return isShardStopping;
    }

    @Override
    public boolean isShardStopped() {
        return isShardStopped;
    }

    @Override
    public boolean isPastStopDeadline() {
        return isPastStopDeadline;
    }

    @Override
    public boolean canRestart() {
        return canRestart;
    }

    @Override
    public boolean hasBacklog() {
        return hasBacklog;
    }
}
