package dev.muster.samples.frompekko;

import java.util.Set;
import org.apache.pekko.actor.typed.ActorRef;
import org.apache.pekko.actor.typed.ActorSystem;
import org.apache.pekko.cluster.sharding.typed.javadsl.ClusterSharding;
import org.apache.pekko.cluster.sharding.typed.javadsl.Entity;
import org.apache.pekko.cluster.sharding.typed.javadsl.EntityTypeKey;
import org.apache.pekko.persistence.typed.PersistenceId;
import org.apache.pekko.persistence.typed.javadsl.CommandHandler;
import org.apache.pekko.persistence.typed.javadsl.EventHandler;
import org.apache.pekko.persistence.typed.javadsl.EventSourcedBehavior;
import org.apache.pekko.persistence.typed.javadsl.RetentionCriteria;

/**
 * The account of the existing Pekko application, which tags its events and deletes old ones. To run on a Muster node,
 * it needs only {@link #journalPluginId} and {@link #snapshotPluginId}.
 */
public final class PekkoAccount
        extends EventSourcedBehavior<PekkoAccount.Command, PekkoAccount.Changed, PekkoAccount.Balance> {
    /** Its name must differ from those of the node's entity types, because both kinds use Cluster Sharding. */
    public static final EntityTypeKey<Command> TYPE = EntityTypeKey.create(Command.class, "Account");

    /** The marker that {@code from-pekko.conf} binds to Pekko's Jackson serializer. */
    public interface Json {}

    /** The messages that the behavior handles. */
    public sealed interface Command extends Json permits Change, Get {}

    /** Deposits a positive amount or withdraws a negative one, and replies with the new balance. */
    public record Change(long cents, ActorRef<Balance> replyTo) implements Command {}

    /** Requests the balance. */
    public record Get(ActorRef<Balance> replyTo) implements Command {}

    /** The only event. */
    public record Changed(long cents) implements Json {}

    /** The state, which is also the reply. */
    public record Balance(long cents) implements Json {}

    PekkoAccount(String id) {
        super(PersistenceId.of(TYPE.name(), id));
    }

    /** Starts the shard region, on a plain Pekko system or on {@code node.system()}. */
    public static void init(ActorSystem<?> system) {
        ClusterSharding.get(system).init(Entity.of(TYPE, context -> new PekkoAccount(context.getEntityId())));
    }

    /** A Muster node makes its own store the default plugin, in which this behavior would find no events. */
    @Override
    public String journalPluginId() {
        return "jdbc-journal";
    }

    @Override
    public String snapshotPluginId() {
        return "jdbc-snapshot-store";
    }

    @Override
    public Balance emptyState() {
        return new Balance(0);
    }

    @Override
    public CommandHandler<Command, Changed, Balance> commandHandler() {
        return newCommandHandlerBuilder()
                .forAnyState()
                .onCommand(
                        Change.class,
                        change -> Effect().persist(new Changed(change.cents())).thenReply(change.replyTo(), b -> b))
                .onCommand(Get.class, (balance, get) -> Effect().reply(get.replyTo(), balance))
                .build();
    }

    @Override
    public EventHandler<Balance, Changed> eventHandler() {
        return (balance, changed) -> new Balance(balance.cents() + changed.cents());
    }

    @Override
    public Set<String> tagsFor(Changed event) {
        return Set.of("accounts");
    }

    @Override
    public RetentionCriteria retentionCriteria() {
        return RetentionCriteria.snapshotEvery(10, 1).withDeleteEventsOnSnapshot();
    }
}
