package dev.muster.runtime.join;

import static org.assertj.core.api.Assertions.assertThat;

import java.util.concurrent.ArrayBlockingQueue;
import java.util.concurrent.BlockingQueue;
import java.util.concurrent.TimeUnit;
import org.apache.pekko.actor.ActorRef;
import org.apache.pekko.actor.AllDeadLetters;
import org.apache.pekko.actor.SuppressedDeadLetter;
import org.apache.pekko.actor.typed.ActorSystem;
import org.apache.pekko.actor.typed.Behavior;
import org.apache.pekko.actor.typed.javadsl.Adapter;
import org.apache.pekko.actor.typed.javadsl.Behaviors;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;

@Tag("real-time")
class HelloTest {
    @Test
    void an_undelivered_request_is_not_logged_as_a_dead_letter() throws InterruptedException {
        BlockingQueue<Object> lost = new ArrayBlockingQueue<>(10);
        Behavior<Object> asking = Behaviors.setup(context -> {
            var classic = context.getSystem().classicSystem();
            classic.eventStream().subscribe(Adapter.toClassic(context.getSelf()), AllDeadLetters.class);
            classic.actorSelection("/user/nobody").tell(new Hello.Request(Hello.VERSION, ""), ActorRef.noSender());
            return Behaviors.receiveMessage(letter -> {
                lost.add(letter);
                return Behaviors.same();
            });
        });
        ActorSystem<Object> system = ActorSystem.create(asking, "hello");

        assertThat(lost.poll(1, TimeUnit.MINUTES)).isInstanceOf(SuppressedDeadLetter.class);
        system.terminate();
    }
}
