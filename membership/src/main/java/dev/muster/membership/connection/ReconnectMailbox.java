package dev.muster.membership.connection;

import com.typesafe.config.Config;
import java.util.Map;
import org.apache.pekko.actor.ActorRef;
import org.apache.pekko.actor.ActorSystem;
import org.apache.pekko.actor.NoSerializationVerificationNeeded;
import org.apache.pekko.dispatch.Envelope;
import org.apache.pekko.dispatch.MailboxType;
import org.apache.pekko.dispatch.MessageQueue;
import org.apache.pekko.dispatch.ProducesMessageQueue;
import org.apache.pekko.dispatch.UnboundedMailbox;
import org.apache.pekko.io.Tcp;
import scala.Option;

/**
 * The mailbox of Pekko's TCP manager, through which every attempt to connect passes. It delays Artery's attempts as the
 * {@link ReconnectBudget} demands, and no other message. To Artery, a delayed attempt is a connection that opens slowly,
 * so its messages wait in their queue.
 */
public final class ReconnectMailbox implements MailboxType, ProducesMessageQueue<UnboundedMailbox.MessageQueue> {
    /** The settings that install this mailbox. */
    public static final Map<String, Object> SETTINGS = Map.of(
            "pekko.actor.deployment.\"/IO-TCP\".mailbox",
            "pekko.actor.mailbox.muster-reconnect",
            "pekko.actor.mailbox.muster-reconnect.mailbox-type",
            ReconnectMailbox.class.getName());

    /** An attempt whose turn has come. It is sent again, because only a send schedules the manager. */
    private record Admitted(Envelope attempt) implements NoSerializationVerificationNeeded {}

    /** Called by Pekko through reflection. */
    public ReconnectMailbox(ActorSystem.Settings settings, Config config) {}

    @Override
    public MessageQueue create(Option<ActorRef> owner, Option<ActorSystem> system) {
        return new GatedQueue(ConnectionMonitor.of(system.get()));
    }

    private static final class GatedQueue implements MessageQueue {
        private final MessageQueue queue = new UnboundedMailbox.MessageQueue();
        private final ConnectionMonitor monitor;

        GatedQueue(ConnectionMonitor monitor) {
            this.monitor = monitor;
        }

        @Override
        public void enqueue(ActorRef manager, Envelope envelope) {
            if (envelope.message() instanceof Admitted admitted) {
                queue.enqueue(manager, admitted.attempt());
            } else if (envelope.message() instanceof Tcp.Connect connect) {
                monitor.losses().watch(envelope.sender(), connect.remoteAddress());
                monitor.onAttempt(
                        connect.remoteAddress(), () -> manager.tell(new Admitted(envelope), ActorRef.noSender()));
            } else {
                queue.enqueue(manager, envelope);
            }
        }

        @Override
        public Envelope dequeue() {
            return queue.dequeue();
        }

        @Override
        public int numberOfMessages() {
            return queue.numberOfMessages();
        }

        @Override
        public boolean hasMessages() {
            return queue.hasMessages();
        }

        @Override
        public void cleanUp(ActorRef owner, MessageQueue deadLetters) {
            queue.cleanUp(owner, deadLetters);
        }
    }
}
