package dev.muster.entities.lifecycle;

import static org.assertj.core.api.Assertions.assertThat;

import java.util.EnumSet;
import java.util.List;
import java.util.Set;
import java.util.SplittableRandom;
import java.util.stream.Stream;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;

/** Walks through the lifecycle at random. The lifecycle asserts its own state, and this checks its outputs. */
@Tag("extended")
class LifecycleExplorerTest {
    private static final List<Input> INPUTS = Stream.<Input[]>of(
                    Input.Request.values(), Input.OwnWork.values(), Input.Poll.values(), Input.Control.values())
            .flatMap(Stream::of)
            .toList();

    private final Set<Phase> phases = EnumSet.noneOf(Phase.class);
    private boolean hasInstance;
    private boolean hasRunOnActivate;
    private boolean hasCapacity;

    @Test
    void random_inputs_reach_every_phase_and_never_an_illegal_state() {
        for (int seed = 0; seed < 5000; seed++) {
            SplittableRandom random = new SplittableRandom(seed);
            Scenario entity = new Scenario();
            entity.isRemembered = random.nextBoolean();
            hasInstance = false;
            hasRunOnActivate = false;
            hasCapacity = false;
            for (int step = 0; step < 100; step++) {
                for (Output output : step(entity, random)) {
                    assertThat(isAllowed(output))
                            .as("%s in step %d of seed %d", output, step, seed)
                            .isTrue();
                }
                phases.add(entity.phase());
                assertThat(entity.phase() == Phase.INACTIVE && (hasInstance || hasCapacity))
                        .as("seed %d leaks an instance or its capacity", seed)
                        .isFalse();
            }
        }

        assertThat(phases).containsExactly(Phase.values());
    }

    private static List<Output> step(Scenario entity, SplittableRandom random) {
        entity.hasLease = random.nextInt(8) > 0;
        entity.canRestart = random.nextInt(6) > 0;
        entity.isShardStopping |= random.nextInt(200) == 0;
        entity.isErased = random.nextBoolean();
        entity.hasDueWork = random.nextInt(4) == 0;
        entity.isWatched = random.nextBoolean();
        entity.erases = random.nextInt(5) == 0;
        entity.writesIn = random.nextInt(3) == 0 ? Output.HANDLE : null;
        boolean isServing = entity.phase() == Phase.ACTIVE || entity.phase() == Phase.DORMANT;
        int choice = random.nextInt(10);
        if (choice < 4) {
            return entity.storeAnswers(
                    choice == 0 ? List.of(StoreResult.values()).get(random.nextInt(3)) : StoreResult.SUCCEEDED);
        } else if (choice == 4 && isServing) {
            return entity.handlerFails(random.nextBoolean());
        } else if (choice == 5 && entity.phase() == Phase.DORMANT) {
            return entity.queryArrives();
        }
        Input input = INPUTS.get(random.nextInt(INPUTS.size()));
        return input == Input.Control.RESUME_ERASURE && !entity.isRemembered ? List.of() : entity.receive(input);
    }

    private boolean isAllowed(Output output) {
        boolean isAllowed = switch (output) {
            case OCCUPY_CAPACITY -> !hasCapacity;
            case CREATE_INSTANCE -> hasCapacity && !hasInstance;
            case RECOVER, BECOME_DORMANT, RUN_ON_ACTIVATE, PREPARE_FOR_QUERIES -> hasInstance && !hasRunOnActivate;
            case HANDLE, END_DORMANCY, RUN_ON_PASSIVATE, COMPLETE_WRITE, COMPLETE_ERASURE -> hasRunOnActivate;
            case SERVE_READ, RUN_DUE_WORK, ANSWER_PROBES -> hasInstance;
            default -> true;
        };
        hasCapacity = output == Output.OCCUPY_CAPACITY || (hasCapacity && output != Output.RELEASE_CAPACITY);
        hasInstance = output == Output.CREATE_INSTANCE || (hasInstance && output != Output.CLOSE_INSTANCE);
        hasRunOnActivate = output == Output.RUN_ON_ACTIVATE
                || output == Output.PREPARE_FOR_QUERIES
                || (hasRunOnActivate && hasInstance);
        return isAllowed;
    }
}
