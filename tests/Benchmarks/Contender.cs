namespace Benchmarks;

/// <summary>A server that is measured: etcd, the store, or another build of the store.</summary>
/// <param name="Program">The executable, or <c>null</c> for the product's usual one.</param>
sealed record Contender(string Name, Product Product, string? Program = null)
{
    public static readonly Contender Etcd = new("etcd", Product.Etcd);
    public static readonly Contender Store = new("store", Product.Store);

    public static Contender Of(Product product) => product == Product.Etcd ? Etcd : Store;

    public override string ToString() => Name;
}
