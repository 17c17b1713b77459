using System.CommandLine;
using System.Diagnostics;
using Store.Cli.Connections;
using Store.Cli.Output;
using Store.Client;
using Store.Protocol;
using Store.Protocol.Tenants;

namespace Store.Cli.Tenants;

/// <summary>Implements <c>store tenant top</c>.</summary>
static class TenantTopCommand
{
    const string Description = """
        Show which tenants use the most of the cluster.

        The load is measured for one second and added up over all members in --endpoints. In JSON, the requests and
        written bytes are those of that second.
        """;

    static readonly TimeSpan Interval = TimeSpan.FromSeconds(1);

    static readonly Column[] Columns =
    [
        new("requests", tenant => tenant.Load.Requests, tenant => $"{tenant.Load.Requests}/s"),
        new("writes", tenant => tenant.Load.WrittenBytes, tenant => TenantFormat.Size(tenant.Load.WrittenBytes) + "/s"),
        new("seats", tenant => tenant.Load.Seats),
        new("queued", tenant => tenant.Load.QueuedRequests),
        new("buffers", tenant => tenant.Load.BufferBytes, tenant => TenantFormat.Size(tenant.Load.BufferBytes)),
        new("watches", tenant => tenant.Load.Watches),
        new("connections", tenant => tenant.Load.Connections),
        new("data", tenant => tenant.UsedBytes, TenantFormat.Data),
        new("memory", tenant => tenant.MemoryBytes, TenantFormat.Memory),
        new("history", tenant => tenant.HistoryBytes, tenant => TenantFormat.Size(tenant.HistoryBytes)),
    ];

    static readonly Option<string> SortBy = new Option<string>("--sort-by")
    {
        HelpName = "COLUMN",
        Description = "Column to sort by, in lowercase.",
        DefaultValueFactory = _ => Columns[0].Name,
    }.AcceptOnlyFromAmong([.. Columns.Select(column => column.Name)]);

    public static Command Create() => new Command("top", Description).WithTenantAction(RunAsync, SortBy);

    static async Task<int> RunAsync(TenantInvocation run)
    {
        var endpoints = await ConnectionOptions.EndpointsAsync(run.Parsed);
        var samples = endpoints.Select(async endpoint =>
        {
            using var connection = new MemberConnection(new MemberClient(ConnectionOptions.Read(run.Parsed, endpoint)));
            return await MeasureAsync(new TenantInvocation(run.Parsed, connection));
        });
        var members = await AvailableAsync(run, [.. samples]);
        var tenants = members
            .DistinctBy(member => member.Header.MemberId)
            .SelectMany(member => member.Tenants)
            .GroupBy(tenant => tenant.Id, (_, each) => new TenantInfo(each.First()) { Load = Sum([.. each]) })
            .OrderByDescending(Columns.Single(column => column.Name == run.Parsed.GetValue(SortBy)).Value);
        string[] header = ["NAME", .. Columns.Select(column => column.Name.ToUpperInvariant())];
        if (run.IsJson)
            run.WriteJson(new TenantListResponse { Tenants = { tenants } });
        else
            TextTable.Write(run.Out, [header, .. tenants.Select(Row)]);
        return 0;
    }

    /// <summary>Leaves out the members that are down, because the command is needed most during an incident.</summary>
    static async Task<List<TenantListResponse>> AvailableAsync(TenantInvocation run, Task<TenantListResponse>[] samples)
    {
        try
        {
            await Task.WhenAll(samples);
        }
        catch (ClientException exception) when (samples.Any(sample => sample.IsCompletedSuccessfully))
        {
            await run.Error.WriteLineAsync(
                "warning: not all members are included: " + ControlCharacters.Escape(exception.Message)
            );
        }
        return [.. await Task.WhenAll(samples.Where(sample => sample.IsCompletedSuccessfully))];
    }

    /// <summary>Lists the tenants on one member, with rates in place of the totals.</summary>
    static async Task<TenantListResponse> MeasureAsync(TenantInvocation run)
    {
        var before = (await TenantListCommand.ListAsync(run)).Tenants.ToDictionary(each => each.Id, each => each.Load);
        var started = Stopwatch.GetTimestamp();
        await Task.Delay(Interval);
        var list = await TenantListCommand.ListAsync(run);
        var seconds = Stopwatch.GetElapsedTime(started).TotalSeconds;
        foreach (var tenant in list.Tenants)
        {
            var earlier = before.GetValueOrDefault(tenant.Id) ?? new TenantLoad();
            tenant.Load.Requests = PerSecond(tenant.Load.Requests - earlier.Requests);
            tenant.Load.WrittenBytes = PerSecond(tenant.Load.WrittenBytes - earlier.WrittenBytes);
        }
        return list;

        long PerSecond(long count) => (long)Math.Round(Math.Max(0, count) / seconds);
    }

    static TenantLoad Sum(TenantInfo[] members) =>
        new()
        {
            Requests = members.Sum(each => each.Load.Requests),
            WrittenBytes = members.Sum(each => each.Load.WrittenBytes),
            Seats = members.Sum(each => each.Load.Seats),
            QueuedRequests = members.Sum(each => each.Load.QueuedRequests),
            BufferBytes = members.Sum(each => each.Load.BufferBytes),
            Watches = members.Sum(each => each.Load.Watches),
            Connections = members.Sum(each => each.Load.Connections),
        };

    static string[] Row(TenantInfo tenant) =>
        [
            TenantFormat.Name(tenant),
            .. Columns.Select(column => column.Format?.Invoke(tenant) ?? $"{column.Value(tenant)}"),
        ];

    sealed record Column(string Name, Func<TenantInfo, long> Value, Func<TenantInfo, string>? Format = null);
}
