import dev.muster.faults.Effect;
import dev.muster.testkit.history.Event;

abstract class Context {
    Cluster cluster;
    Lock lock;
    History history;
}
