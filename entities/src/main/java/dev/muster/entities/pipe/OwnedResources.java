package dev.muster.entities.pipe;

import dev.muster.entities.behavior.EntityBehavior;
import dev.muster.entities.entity.EntityFeature;
import dev.muster.entities.entity.EntityInstance;
import dev.muster.membership.log.OneLineLogger;
import java.util.ArrayList;
import java.util.List;
import java.util.function.Consumer;
import org.slf4j.Logger;

/** The resources that are closed when an instance stops. Not thread safe. */
public final class OwnedResources implements EntityFeature {
    public static final Type TYPE = new Type(OwnedResources.class::equals, OwnedResources::new);

    /** The limit of the resources of an instance, and that of its subscriptions. */
    static final int MAX_OWNED = 1000;

    private static final Logger LOG = OneLineLogger.of(EntityInstance.class);

    private final EntityInstance instance;
    private final List<AutoCloseable> resources = new ArrayList<>(1);

    private OwnedResources(EntityInstance instance) {
        this.instance = instance;
    }

    /** Takes over a resource of the user's code at once, so that it is closed even if that code then fails. */
    public static void closeOnStop(EntityBehavior behavior, AutoCloseable resource) {
        OwnedResources owned = behavior.featureFor("closeOnStop(...)", OwnedResources.class);
        owned.add(resource);
        if (owned.resources.size() > MAX_OWNED + 1) { // One may stand for the subscriptions.
            throw new IllegalStateException(behavior.handlers().typeName() + " [" + behavior.id()
                    + "] has called closeOnStop(...) more than " + MAX_OWNED + " times");
        }
    }

    void add(AutoCloseable resource) {
        resources.add(resource);
    }

    @Override
    public void onStopping() {
        closeAll(thrown -> instance.mailbox().logFailure(LOG, "failed to close a resource", thrown));
    }

    /** Closes the resources in reverse order. */
    public void closeAll(Consumer<Throwable> onFailure) {
        while (!resources.isEmpty()) {
            try {
                resources.remove(resources.size() - 1).close();
            } catch (Throwable thrown) { // User code may throw anything.
                onFailure.accept(thrown);
            }
        }
    }
}
