abstract class Context {
    Node node;
}

class Stock extends Entity<Stock> {
    record Reserve(long units) implements Request<Stock, Long> {}
}
