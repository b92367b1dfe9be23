class Context {
    Node node;
    List<EntityEvent<Counter.Added>> table;
}
