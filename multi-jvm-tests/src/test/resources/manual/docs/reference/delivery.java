class Context {
    EntityRef<Account> account;
}
