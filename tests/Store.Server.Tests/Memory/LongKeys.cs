using System.Text.RegularExpressions;
using Grpc.Core;
using Store.Protocol.Etcdserverpb;
using Xunit;

namespace Store.Server.Tests;

/// <summary>Fills the memory of a state with few requests and little data.</summary>
static partial class LongKeys
{
    public const string SmallBudget = "--memory-budget=256MiB",
        LargeBudget = "--memory-budget=2GiB";

    /// <summary>
    /// Sizes of the state in MiB, for a small budget: one at which it is full, and one that it cannot load.
    /// </summary>
    public const int AboveLimit = 14,
        AboveCeiling = 84;

    /// <summary>The index counts such a key three times, so eleven of them take 1 MiB.</summary>
    const int KeyBytes = 32 << 10,
        KeysPerMiB = 11;

    public static async Task WriteAsync(KV.KVClient kv, int mebibytes, string prefix = "long")
    {
        for (var part = 0; part < mebibytes; part++)
            await WriteAsync(kv, $"{prefix}/{part}/", KeysPerMiB, KeyBytes);
    }

    public static async Task WriteAsync(KV.KVClient kv, string prefix, int count, int keyBytes) =>
        await kv.TxnAsync(
            new() { Success = { Operations.Keys(prefix, count, keyBytes).Select(Operations.Put) } },
            cancellationToken: TestContext.Current.CancellationToken
        );

    /// <summary>Returns whether the member accepts a new key.</summary>
    public static async Task<bool> HasRoomAsync(KV.KVClient kv)
    {
        try
        {
            await WriteAsync(kv, $"{Guid.NewGuid()}", count: 1, keyBytes: 0);
            return true;
        }
        catch (RpcException rejected) when (rejected.StatusCode == StatusCode.ResourceExhausted)
        {
            return false;
        }
    }

    /// <summary>Returns the flag for the budget that a message names.</summary>
    public static string BudgetIn(string message)
    {
        var named = NamedBudget().Match(message);
        Assert.True(named.Success, message);
        return $"--memory-budget={named.Groups["budget"].Value}";
    }

    [GeneratedRegex(@"to at least (?<budget>\d+[MG]iB)", RegexOptions.None, matchTimeoutMilliseconds: 10_000)]
    private static partial Regex NamedBudget();
}
