import dev.muster.faults.Effect;
import dev.muster.testkit.history.Event;

abstract class Context {
    Cluster cluster;
    Lock lock;

    abstract void addAndReadVisits(Cluster cluster, History history);
}
