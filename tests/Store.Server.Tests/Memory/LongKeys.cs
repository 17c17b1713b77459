using System.Text.RegularExpressions;
using Store.Protocol.Etcdserverpb;
using Xunit;

namespace Store.Server.Tests;

/// <summary>
/// Fills the memory of a state with few requests. Amounts are multiples of the state limit of the small budget. That
/// limit and the memory of a key come from the metrics of a member.
/// </summary>
static partial class LongKeys
{
    public const string SmallBudget = "--memory-budget=256MiB",
        LargeBudget = "--memory-budget=2GiB";

    /// <summary>An amount at which a member with the small budget is full.</summary>
    public const double AboveLimit = 1.15;

    /// <summary>The length of the keys, and a length that tenants may use.</summary>
    public const int KeyBytes = 32 << 10,
        TenantKeyBytes = 1_000;

    const long SmallBudgetBytes = 256 << 20;
    const int MaxTransactionKeys = 120,
        MaxTransactionBytes = 320 << 10;

    static readonly Lazy<Task<Measured>> Small = new(MeasureAsync);

    /// <summary>Returns an amount that a member with the small budget cannot load.</summary>
    public static async Task<double> AboveCeilingAsync() => SmallBudgetBytes * 0.4 / (await Small.Value).LimitBytes;

    public static async Task WriteAsync(KV.KVClient kv, double amount, int keyBytes = KeyBytes)
    {
        foreach (var transaction in await TransactionsAsync(amount, keyBytes))
            await kv.TxnAsync(transaction, cancellationToken: TestContext.Current.CancellationToken);
    }

    /// <summary>Returns the transactions that create an amount of keys with the prefix "long".</summary>
    public static async Task<IEnumerable<TxnRequest>> TransactionsAsync(double amount, int keyBytes = KeyBytes)
    {
        var small = await Small.Value;
        return Transactions((int)(amount * small.LimitBytes / small.BytesPerKey[keyBytes]), keyBytes);
    }

    /// <summary>Returns whether the member accepts a new key.</summary>
    public static Task<bool> HasRoomAsync(KV.KVClient kv) =>
        StateLimit.AdmitsAsync(
            kv.PutAsync(
                new() { Key = Machine.Text($"{Guid.NewGuid()}") },
                cancellationToken: TestContext.Current.CancellationToken
            ).ResponseAsync
        );

    /// <summary>Returns the flag for the budget that a message names.</summary>
    public static string BudgetIn(string message)
    {
        var named = NamedBudget().Match(message);
        Assert.True(named.Success, message);
        return $"--memory-budget={named.Groups["budget"].Value}";
    }

    static IEnumerable<TxnRequest> Transactions(int keys, int keyBytes) =>
        Enumerable
            .Range(0, keys)
            .Select(number => Operations.Put(StateLimit.RandomKey($"long/{keyBytes}/", number, keyBytes)))
            .Chunk(Math.Min(MaxTransactionKeys, MaxTransactionBytes / keyBytes))
            .Select(puts => new TxnRequest { Success = { puts } });

    static async Task<Measured> MeasureAsync()
    {
        await using var member = await MemberProcess.StartSingleAsync(SmallBudget);
        var measured = new Measured(await StateLimit.OfNewClusterAsync(member), []);
        foreach (var keyBytes in new[] { KeyBytes, TenantKeyBytes })
        {
            var (keys, before) = ((1 << 20) / keyBytes, await StateLimit.UsedBytesAsync(member));
            foreach (var transaction in Transactions(keys, keyBytes))
                await new KV.KVClient(member.Channel).TxnAsync(transaction, cancellationToken: CancellationToken.None);
            measured.BytesPerKey[keyBytes] = (await StateLimit.UsedBytesAsync(member) - before) / keys;
        }
        return measured;
    }

    [GeneratedRegex(@"to at least (?<budget>\d+[MG]iB)", RegexOptions.None, matchTimeoutMilliseconds: 10_000)]
    private static partial Regex NamedBudget();

    /// <param name="BytesPerKey">The memory of one key, by its length.</param>
    sealed record Measured(double LimitBytes, Dictionary<int, double> BytesPerKey);
}
