package dev.muster.entities.delivery;

import dev.muster.entities.foundation.request.EncodedReply;
import dev.muster.entities.foundation.request.ReplyStatus;
import dev.muster.entityapi.codec.Cbor;
import dev.muster.workflows.saga.AwaitedInput;
import dev.muster.workflows.saga.Saga;
import dev.muster.workflows.saga.SagaPhase;
import dev.muster.workflows.saga.SagaProgress;
import dev.muster.workflows.saga.StepEdges;
import dev.muster.workflows.saga.StepGraph;
import dev.muster.workflows.saga.StepPolicy;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.List;
import java.util.Random;
import java.util.function.Consumer;
import org.jspecify.annotations.Nullable;

/**
 * Runs money transfers with the real {@link Saga}, which is rebuilt from its stored progress for every input. Each
 * entity has an account and coordinates some transfers. An account rejects overdrafts, and rejects everything while it
 * is frozen. Deadlines expire, and operators abort, retry and skip steps.
 */
final class BankWorkload implements DeliveryWorkload {
    private static final long FIRST = 100;
    private static final String WITHDRAW = "withdraw";

    /** A deliberately injected bug. */
    enum Fault {
        NONE,
        /** A step is skipped while its reply is still in flight. */
        SKIPS_UNDER_WAY,
        /** A step is abandoned before its outcome is known. */
        UNDOES_UNSETTLED,
        /** A rejected compensation is not retried. */
        GIVES_UP_UNDO,
        /** A rejection is treated as a successful reply. */
        IGNORES_REFUSAL,
        /** The next attempt is stored after its message instead of atomically with it. */
        STORES_LATE
    }

    private final Fault fault;
    private final long[] balances = new long[DeliverySimulation.ENTITIES];
    private final boolean[] isFrozen = new boolean[DeliverySimulation.ENTITIES];
    private final List<Transfer> transfers = new ArrayList<>();

    private record Leg(int account, long cents) {}

    private record Book(Transfer transfer, int turn, long cents) {}

    BankWorkload(Fault fault) {
        this.fault = fault;
        Arrays.fill(balances, FIRST);
    }

    @Override
    public List<Letter> act(int entity, Random random) {
        List<Transfer> open = open(entity);
        if (random.nextInt(8) == 0) {
            isFrozen[entity] = !isFrozen[entity];
            return List.of();
        }
        if (open.isEmpty() || random.nextInt(8) == 0) {
            Transfer transfer = new Transfer(entity, random);
            transfers.add(transfer);
            return transfer.goOn(saga -> saga.start(0));
        }
        Transfer transfer = open.get(random.nextInt(open.size()));
        return switch (random.nextInt(8)) {
            case 0 -> transfer.giveUp();
            case 1 -> transfer.skip();
            default -> transfer.retry(random.nextInt(4) == 0);
        };
    }

    @Override
    public EncodedReply handle(int entity, Object content) {
        Book book = (Book) content;
        if (isFrozen[entity] || balances[entity] + book.cents() < 0) {
            return EncodedReply.failure(ReplyStatus.REJECTED, "frozen, or too little");
        }
        book.transfer().book(new Leg(entity, book.cents()));
        return EncodedReply.success(Cbor.EMPTY);
    }

    @Override
    public List<Letter> answered(int entity, Object content, EncodedReply answer) {
        Book book = (Book) content;
        boolean hasWorked = answer.status() == ReplyStatus.SUCCESS
                || fault == Fault.IGNORES_REFUSAL
                || (fault == Fault.GIVES_UP_UNDO && book.transfer().stored.phase() == SagaPhase.UNDOING);
        return book.transfer()
                .goOn(
                        hasWorked
                                ? saga -> saga.onStepSucceeded(book.turn(), 0)
                                : saga -> saga.onStepRejected(book.turn(), answer.text(), 0));
    }

    @Override
    public List<Letter> calm(int entity) {
        Arrays.fill(isFrozen, false);
        return open(entity).stream()
                .flatMap(transfer -> transfer.retry(false).stream())
                .toList();
    }

    @Override
    public @Nullable String judge() {
        for (Transfer transfer : transfers) {
            if (!transfer.isWhole()) {
                return "transfer " + transfers.indexOf(transfer) + " is " + transfer.stored.phase() + " with "
                        + transfer.legs;
            }
        }
        long total = Arrays.stream(balances).sum();
        return total == FIRST * balances.length ? null : "the total is " + total;
    }

    /** Returns the final phase and the number of booked legs of each transfer. */
    List<String> ends() {
        return transfers.stream()
                .map(transfer -> transfer.stored.phase() + " " + transfer.legs.size())
                .toList();
    }

    private List<Transfer> open(int entity) {
        return transfers.stream()
                .filter(transfer -> transfer.home == entity && transfer.stored.awaited() != AwaitedInput.NONE)
                .toList();
    }

    private final class Transfer {
        private static final StepGraph RULES = new StepGraph(List.of(
                new StepPolicy(WITHDRAW, true, 1, 1000, false, StepEdges.NONE, List.of()),
                new StepPolicy("deposit", false, 1, 1000, false, StepEdges.NONE, List.of())));

        private final int home;
        private final Leg out;
        private final Leg in;
        private final Leg back;
        private final List<Leg> legs = new ArrayList<>();
        private SagaProgress stored = SagaProgress.NOT_STARTED;

        Transfer(int home, Random random) {
            long cents = random.nextLong(1, 80);
            this.home = home;
            this.out = new Leg(random.nextInt(balances.length), -cents);
            this.in = new Leg(random.nextInt(balances.length), cents);
            this.back = new Leg(out.account(), cents);
        }

        List<Letter> goOn(Consumer<Saga> input) {
            Saga saga = new Saga(RULES, stored, 0);
            input.accept(saga);
            boolean isToBegin = saga.shouldRunStepFunction();
            if (isToBegin) {
                saga.onStepActionStarted(AwaitedInput.ANSWER, 0);
            }
            stored = saga.progress();
            return isToBegin
                    ? List.of(new Letter(
                            present().account(),
                            new Book(this, stored.turn(), present().cents())))
                    : List.of();
        }

        private Leg present() {
            if (stored.phase() == SagaPhase.UNDOING) {
                return back;
            }
            return stored.step().equals(WITHDRAW) ? out : in;
        }

        /** Wakes the saga as a reminder does, which can fire regardless of what the workflow is waiting for. */
        List<Letter> retry(boolean crashes) {
            SagaProgress before = stored;
            List<Letter> letters = goOn(saga -> saga.onWakeup(before.turn(), 0));
            if (fault == Fault.STORES_LATE && crashes) {
                stored = before;
            }
            return letters;
        }

        List<Letter> giveUp() {
            int turn = stored.turn();
            return fault == Fault.UNDOES_UNSETTLED && stored.phase() == SagaPhase.RUNNING
                    ? goOn(saga -> saga.onStepRejected(turn, "too late", 0))
                    : goOn(saga -> saga.onStepDeadline(turn, "too late", 0));
        }

        /**
         * Skips the current step. If the transfer is stuck, an operator first books the step manually, between two
         * attempts. Otherwise the step is skipped without booking it, if the saga allows that.
         */
        List<Letter> skip() {
            if (stored.isStuck() && stored.awaited() == AwaitedInput.RETRY) {
                book(present());
            } else if (stored.isStuck()
                    || !(fault == Fault.SKIPS_UNDER_WAY || new Saga(RULES, stored, 0).canSkipStep())) {
                return List.of();
            }
            int turn = stored.turn();
            return goOn(saga -> saga.onStepSucceeded(turn, 0));
        }

        void book(Leg leg) {
            balances[leg.account()] += leg.cents();
            legs.add(leg);
        }

        boolean isWhole() {
            return stored.phase() == SagaPhase.DONE
                    ? legs.equals(List.of(out, in))
                    : stored.phase() == SagaPhase.UNDONE && (legs.isEmpty() || legs.equals(List.of(out, back)));
        }
    }
}
