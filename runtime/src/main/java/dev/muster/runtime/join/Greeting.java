package dev.muster.runtime.join;

import dev.muster.membership.ContactPoint;
import dev.muster.runtime.StartFailure;
import java.time.Duration;
import java.util.Collection;
import java.util.Optional;
import java.util.Set;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CompletionStage;
import java.util.concurrent.ConcurrentSkipListSet;
import org.apache.pekko.actor.AbstractActor;
import org.apache.pekko.actor.ActorSystem;
import org.apache.pekko.actor.Address;
import org.apache.pekko.actor.ExtendedActorSystem;
import org.apache.pekko.actor.Props;
import org.apache.pekko.pattern.Patterns;
import org.jspecify.annotations.Nullable;

/**
 * Asks other nodes who they are. The first that does not fit fails the start, with the exact reason; {@link JoinCheck}
 * enforces the same without a question. Thread safe.
 */
final class Greeting {
    static final Duration QUESTION_TIMEOUT = Duration.ofMillis(500);

    private final ActorSystem system;
    private final Hello.Answer own;
    private final JournalProof proof;
    private final Hello.Question question;
    private final Set<ContactPoint> answered = new ConcurrentSkipListSet<>();
    private final CompletableFuture<StartFailure> misfit = new CompletableFuture<>();
    private volatile boolean isRollout;

    /** Makes this node answer questions by {@code own} from now on. */
    Greeting(ActorSystem system, Hello.Answer own, JournalProof proof) {
        this.system = system;
        this.own = own;
        this.proof = proof;
        this.question = new Hello.Question(Hello.VERSION, proof.mark());
        ((ExtendedActorSystem) system).systemActorOf(Props.create(HelloActor.class, HelloActor::new), HelloActor.NAME);
    }

    /**
     * Asks the node there, unless it has answered before.
     *
     * @return completes normally, whatever the answer is, within about the time-out
     */
    CompletionStage<Void> ask(ContactPoint contact) {
        if (answered.contains(contact)) {
            return CompletableFuture.completedFuture(null);
        }
        Address self = ((ExtendedActorSystem) system).provider().getDefaultAddress();
        Address address = new Address(self.protocol(), self.system(), contact.host(), contact.port());
        return Patterns.ask(system.actorSelection(address + "/system/" + HelloActor.NAME), question, QUESTION_TIMEOUT)
                .handle((answer, silence) -> {
                    take(contact, answer);
                    return null;
                });
    }

    private void take(ContactPoint contact, @Nullable Object answer) {
        if (answer instanceof Hello.Answer theirs) {
            if (!theirs.protocol().hash().equals(own.protocol().hash())) {
                isRollout = true;
            }
            Compatibility.difference(contact.toString(), own, theirs)
                    .ifPresent(sentence -> misfit.complete(new StartFailure(sentence)));
            if (theirs.sight() != Hello.Sight.UNCLEAR) {
                answered.add(contact); // after the verdict, as whoever sees this looks for it
            }
        } else if (answer instanceof Hello.Unreadable unreadable) {
            misfit.complete(new StartFailure(unreadable(contact.toString(), unreadable)));
        }
    }

    /** Why this node must not join, if it must not. */
    Optional<StartFailure> misfit() {
        return Optional.ofNullable(misfit.getNow(null));
    }

    /** Whether any node has said all there is to know. */
    boolean hasAnswer() {
        return !answered.isEmpty();
    }

    /** Whether enough of these members have: one, or all of them if not all are of this release, as it may fit one of them and not another. */
    boolean hasAnswerOf(Collection<ContactPoint> members) {
        return isRollout ? answered.containsAll(members) : members.stream().anyMatch(answered::contains);
    }

    static String unreadable(String seed, Hello.Unreadable answer) {
        return "seed " + seed + " answered, but this node cannot read its answer (" + answer.reason()
                + "); it probably runs another version of Muster: run the same version on all nodes";
    }

    /** Answers a {@link Hello.Question}. It lives at a well-known path, so that a node can ask before it is a member. */
    private final class HelloActor extends AbstractActor {
        static final String NAME = "muster-hello";

        @Override
        public Receive createReceive() {
            return receiveBuilder().match(Hello.Question.class, this::answer).build();
        }

        private void answer(Hello.Question asked) {
            Patterns.pipe(
                            proof.lookFor(asked.mark()).thenApply(own::with),
                            getContext().getDispatcher())
                    .to(getSender(), getSelf());
        }
    }
}
