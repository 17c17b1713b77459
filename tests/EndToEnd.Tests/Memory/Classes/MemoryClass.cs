using Store.Protocol.Etcdserverpb;
using Testing.State;
using Xunit;

namespace EndToEnd.Tests;

/// <summary>One use of a member's memory, which a client can fill in steps and release.</summary>
/// <param name="quickSteps">A number of steps that takes well under a second.</param>
abstract class MemoryClass(MemberProcess member, string name, int quickSteps)
{
    public string Name => name;

    public int QuickSteps => quickSteps;

    /// <summary>Whether the class can be filled until the member rejects it.</summary>
    public virtual bool HasLimit => true;

    /// <summary>The number of steps that the member has accepted.</summary>
    public int Steps { get; private set; }

    protected static CancellationToken Token => TestContext.Current.CancellationToken;

    protected MemberProcess Member => member;

    protected KV.KVClient Kv => new(member.Channel);

    /// <summary>Creates the keys that the class needs, while the member has room.</summary>
    public virtual Task PrepareAsync() => Task.CompletedTask;

    /// <summary>Takes steps until the member rejects one.</summary>
    public async Task FillAsync(int maxSteps)
    {
        for (var taken = 0; taken < maxSteps && await TryStepAsync(); taken++)
            Steps++;
    }

    public abstract Task ReleaseAsync();

    /// <summary>Returns whether the member serves the class after its release.</summary>
    public virtual Task<bool> AcceptsAsync() => TryStepAsync();

    /// <summary>Returns <c>false</c> if the member rejects the step as documented, and throws otherwise.</summary>
    protected abstract Task<bool> TryStepAsync();

    protected Task<bool> TryWriteAsync(IEnumerable<RequestOp> operations) =>
        StateLimit.AdmitsAsync(Kv.TxnAsync(Operations.Txn(operations), cancellationToken: Token).ResponseAsync);

    protected async Task DeleteAsync(string prefix) =>
        await Kv.DeleteRangeAsync(Operations.DeletePrefix(prefix).RequestDeleteRange, cancellationToken: Token);
}
