using Testing.State;
using Xunit;

namespace EndToEnd.Tests;

/// <summary>Uncompacted revisions of a fixed set of keys.</summary>
sealed class HistoryClass(MemberProcess member) : MemoryClass(member, "history", quickSteps: 20)
{
    long compacted;

    /// <summary>The last eighth of the state limit takes too many revisions for a short run.</summary>
    public override bool HasLimit => Selection.Size(normal: false, soak: true);

    public override async Task PrepareAsync() => Assert.True(await TryStepAsync());

    public override async Task ReleaseAsync()
    {
        var revision = (await Member.StatusAsync(Token)).Header.Revision;
        if (revision > compacted)
            await Kv.CompactAsync(new() { Revision = revision }, cancellationToken: Token);
        compacted = revision;
    }

    protected override Task<bool> TryStepAsync() =>
        TryWriteAsync(Operations.Keys("history/", 2_000).Select(Operations.Put));
}
