using Store.State.Engine;
using Store.Storage.Engine;

namespace Store.Storage.Tests;

/// <summary>Verifies that the RocksDB engine satisfies the same contract as the in-memory engine.</summary>
public sealed class RocksEngineContractTests : EngineContract, IDisposable
{
    readonly TemporaryDirectory directory = new();
    readonly List<RocksEngine> engines = [];

    public void Dispose()
    {
        foreach (var engine in engines)
            engine.Dispose();
        directory.Dispose();
    }

    protected override IKeyValueEngine Open()
    {
        var engine = RocksEngine.Open(directory[$"state{engines.Count}"], new());
        engines.Add(engine);
        return engine;
    }
}
