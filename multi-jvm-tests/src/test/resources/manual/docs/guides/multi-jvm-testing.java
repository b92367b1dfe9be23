abstract class Context {
    Cluster cluster;
}
