package dev.muster.testkit.pekko;

import java.lang.reflect.Field;
import java.util.Comparator;
import java.util.List;
import java.util.concurrent.atomic.AtomicReference;
import org.apache.pekko.actor.Address;
import org.apache.pekko.actor.ExtendedActorSystem;
import org.apache.pekko.remote.RemoteActorRefProvider;
import org.apache.pekko.remote.artery.ArteryTransport;
import org.apache.pekko.remote.artery.TestState;
import scala.Option;
import scala.collection.immutable.Map;
import scala.collection.immutable.Map$;
import scala.collection.immutable.Set;
import scala.collection.immutable.TreeSet$;
import scala.math.Ordering$;

/**
 * Drops messages in the Artery transport of one actor system. It runs in a node's JVM, with Artery in test mode.
 *
 * <p>Artery has a test stage on each inbound and outbound stream, and both check one shared state for whether the peer
 * is blackholed. Pekko's own command for changing that state therefore always cuts both directions. To cut only one,
 * this class installs by reflection a set whose membership test inspects the call stack to find out which stage is
 * calling. The position of the stages determines what still passes a cut; see {@code FilterNetwork}.
 */
public final class ArteryFilter {
    public static final String TEST_MODE = "pekko.remote.artery.advanced.test-mode";

    private static final String INBOUND_STAGE = "org.apache.pekko.remote.artery.InboundTestStage";
    private static final String OUTBOUND_STAGE = "org.apache.pekko.remote.artery.OutboundTestStage";
    /** Deep enough to reach the stage through the frames of the shared state and Scala's tree set. */
    private static final int MAX_STACK_FRAMES = 24;

    private static final StackWalker STACK_WALKER = StackWalker.getInstance();

    private ArteryFilter() {}

    /**
     * Replaces the cuts of {@code system}, which name peers as {@code host:port}. They are in effect when this method
     * returns.
     */
    public static void applyCuts(ExtendedActorSystem system, List<String> outbound, List<String> inbound) {
        Address self = system.provider().getDefaultAddress();
        testStateOf(system).set(new TestState(blackholes(self, outbound, inbound), Option.empty()));
    }

    @SuppressWarnings("unchecked") // Java sees no type arguments in the signatures of Scala's maps.
    private static Map<Address, Set<Address>> blackholes(Address self, List<String> outbound, List<String> inbound) {
        Map<Address, Set<Address>> none = Map$.MODULE$.empty();
        return outbound.isEmpty() && inbound.isEmpty()
                ? none
                : none.updated(self, directionAwareSet(outbound, inbound, self));
    }

    private static AtomicReference<Object> testStateOf(ExtendedActorSystem system) {
        boolean isTestMode = system.settings().config().getBoolean(TEST_MODE);
        if (!isTestMode || !(system.provider() instanceof RemoteActorRefProvider provider)) {
            throw new IllegalStateException(TEST_MODE + " must be on in a node of mode FILTER, was off");
        }
        Object transport = provider.transport();
        Object shared = readField(ArteryTransport.class, "testState", transport);
        if (readField(shared.getClass(), "state", shared) instanceof AtomicReference<?> state) {
            @SuppressWarnings("unchecked") // The reference only ever holds a TestState.
            AtomicReference<Object> typed = (AtomicReference<Object>) state;
            return typed;
        }
        throw new IllegalStateException(
                "Unsupported Pekko version: the state of Artery's test mode is not an AtomicReference");
    }

    private static Object readField(Class<?> type, String name, Object instance) {
        try {
            Field field = type.getDeclaredField(name);
            field.setAccessible(true);
            return field.get(instance);
        } catch (ReflectiveOperationException failure) {
            throw new IllegalStateException(
                    "Unsupported Pekko version: failed to read the state of Artery's test mode by reflection", failure);
        }
    }

    /**
     * Returns a one-element set whose ordering makes it contain every peer that is cut. Java cannot implement a Scala
     * set directly.
     */
    private static Set<Address> directionAwareSet(List<String> outbound, List<String> inbound, Address self) {
        Comparator<Address> order = (peer, unused) -> isCut(outbound, inbound, peer) ? 0 : 1;
        return TreeSet$.MODULE$
                .<Address>empty(Ordering$.MODULE$.comparatorToOrdering(order))
                .incl(self);
    }

    private static boolean isCut(List<String> outbound, List<String> inbound, Address peer) {
        List<String> addresses = isCalledFromInboundStage() ? inbound : outbound;
        return addresses.contains(peer.hostPort().substring(peer.hostPort().indexOf('@') + 1));
    }

    private static boolean isCalledFromInboundStage() {
        return STACK_WALKER.walk(
                frames -> frames.limit(MAX_STACK_FRAMES)
                        .map(StackWalker.StackFrame::getClassName)
                        .filter(name -> name.startsWith(INBOUND_STAGE) || name.startsWith(OUTBOUND_STAGE))
                        .findFirst()
                        .map(name -> name.startsWith(INBOUND_STAGE))
                        .orElseThrow(
                                () -> new IllegalStateException(
                                        "Unsupported Pekko version: the blackhole check was not called from a known Artery test stage")));
    }
}
