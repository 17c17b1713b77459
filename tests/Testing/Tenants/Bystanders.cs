using Grpc.Core;
using Testing.State;

namespace Testing;

/// <summary>A well-behaved tenant and an administrator, each of which uses every member.</summary>
public sealed class Bystanders(TenantCluster cluster)
{
    public const string TenantName = "shop";

    /// <summary>The tenant's small reads and writes.</summary>
    public Outcomes Light { get; } = new();

    /// <summary>The tenant's large values, leases and compactions.</summary>
    public Outcomes Occasional { get; } = new();

    public Outcomes Root { get; } = new();

    public int Errors => new[] { Light, Occasional, Root }.Sum(outcomes => outcomes.Errors.Values.Sum());

    static CallOptions Options => new(deadline: DateTime.UtcNow.AddSeconds(30));

    /// <summary>Sends requests until the attack has ended.</summary>
    public async Task RunDuringAsync(Task attack)
    {
        using var stop = new CancellationTokenSource();
        var running = RunAsync(stop.Token);
        await attack.ConfigureAwait(ConfigureAwaitOptions.SuppressThrowing);
        await stop.CancelAsync();
        await Task.WhenAll(attack, running);
    }

    async Task RunAsync(CancellationToken stop)
    {
        var members = Enumerable.Range(0, cluster.Members.Members.Count).ToList();
        var tenant = await Task.WhenAll(members.Select(member => cluster.ConnectAsync(TenantName, member)));
        var root = await Task.WhenAll(members.Select(member => cluster.ConnectAsync("root", member)));
        await Task.WhenAll([
            .. members.Select(member =>
                RepeatAsync(30, round => UseAsync(tenant[member], $"{member}/{round % 50}"), stop)
            ),
            RepeatAsync(500, round => UseOccasionallyAsync(tenant[round % tenant.Length]), stop),
            RepeatAsync(300, round => AdministerAsync(root[round % root.Length]), stop),
        ]);
    }

    public override string ToString() => $"light: {Light}\noccasional: {Occasional}\nroot: {Root}";

    static async Task RepeatAsync(int periodMilliseconds, Func<int, Task> run, CancellationToken stop)
    {
        using var timer = new PeriodicTimer(TimeSpan.FromMilliseconds(periodMilliseconds));
        for (var round = 0; !stop.IsCancellationRequested; round++)
        {
            await run(round);
            await timer.WaitForNextTickAsync(CancellationToken.None);
        }
    }

    async Task UseAsync(UserClient client, string key)
    {
        await Light.RecordAsync(client.PutAsync(key, new string('v', 2_000)));
        await Light.RecordAsync(client.GetAsync(key));
    }

    async Task UseOccasionallyAsync(UserClient client)
    {
        if (await Occasional.RecordAsync(client.Leases.LeaseGrantAsync(new() { TTL = 600 }, Options)) is not { } lease)
            return;
        await Occasional.RecordAsync(PutAndWatchAsync(client, lease.ID));
        await Occasional.RecordAsync(
            client.Kv.RangeAsync(new() { Key = Machine.Text("\0"), RangeEnd = Machine.Text("\0") }, Options)
        );
        if (
            await Occasional.RecordAsync(client.Leases.LeaseRevokeAsync(new() { ID = lease.ID }, Options)) is
            { } revoked
        )
            await Occasional.RecordAsync(client.Kv.CompactAsync(new() { Revision = revoked.Header.Revision }, Options));
    }

    static async Task PutAndWatchAsync(UserClient client, long lease)
    {
        var key = $"large/{lease}";
        var revision = await client.PutAsync(key, new string('v', 300_000), lease);
        using var watch = client.Watch.Watch(Options);
        await watch.RequestStream.WriteAsync(
            new()
            {
                CreateRequest = new() { Key = Machine.Text(key), StartRevision = revision },
            }
        );
        var response = await watch
            .ResponseStream.ReadAllAsync()
            .FirstAsync(each => each.Canceled || each.Events.Count > 0);
        if (response.Canceled)
            throw new RpcException(new Status(StatusCode.Aborted, $"the watch was canceled: {response.CancelReason}"));
    }

    async Task AdministerAsync(UserClient root)
    {
        await Root.RecordAsync(root.Auth.RoleAddAsync(new() { Name = "temporary" }, Options));
        await Root.RecordAsync(root.Auth.RoleDeleteAsync(new() { Role = "temporary" }, Options));
        await Root.RecordAsync(root.Tenants.ListAsync(new(), Options));
    }
}
