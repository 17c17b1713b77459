using System.CommandLine;
using System.Diagnostics;
using Grpc.Core;
using Store.Cli.Invocations;
using Store.Cli.Output;
using Store.Client;
using Store.Protocol;
using Store.Protocol.Replication;
using static Store.Protocol.Replication.ReplicationService;

namespace Store.Cli.Links;

/// <summary>
/// The client of <c>ReplicationService</c> for one link. A request only records an intent, which the cluster's leader
/// carries out, so commands poll for the outcome. Failed calls are thrown as <see cref="ClientException"/>.
/// </summary>
/// <param name="tenant">The tenant that is moving to the cluster, or empty for the link of the whole cluster.</param>
sealed class LinkClient(Invocation run, string tenant)
{
    const string DefaultTimeout = "10m";

    /// <summary>The member contacts each URL of the source before it responds.</summary>
    static readonly TimeSpan RequestTimeout = TimeSpan.FromMinutes(2);
    static readonly TimeSpan PollInterval = TimeSpan.FromMilliseconds(100);

    public static readonly Option<string> Timeout = new("--timeout")
    {
        HelpName = "DURATION",
        Description = $"How long to wait (default: {DefaultTimeout}). The operation continues after the timeout.",
    };

    // Parsed here, so that an invalid value is rejected before anything is changed.
    readonly TimeSpan timeout = ReadTimeout(run.Parsed.GetValue(Timeout) ?? DefaultTimeout);

    public LinkStatus? LinkIn(ReplicationStatus status) =>
        tenant.Length == 0 ? status.Cluster : status.Tenants.FirstOrDefault(link => link.Tenant == tenant);

    public Task<ReplicationStatus> StatusAsync() => CallAsync((links, options) => links.StatusAsync(new(), options));

    public async Task<ReplicationStatus> FollowAsync(Source source, bool dryRun = false)
    {
        var request = new FollowRequest
        {
            Tenant = tenant,
            Source = source,
            DryRun = dryRun,
        };
        try
        {
            return await CallAsync((links, options) => links.FollowAsync(request, options));
        }
        // Without this context, a problem with the source would read like one with the cluster in --endpoints.
        catch (ClientException e)
            when (e.InnerException
                    is RpcException
                    {
                        StatusCode: StatusCode.Unavailable or StatusCode.FailedPrecondition,
                        Status: { DebugException: null, Detail: var detail },
                    }
            )
        {
            throw new ConfigurationException(
                $"cannot replicate {LinkFormat.Source(source)}: {ControlCharacters.Escape(detail)}"
            );
        }
    }

    public Task<ReplicationStatus> PromoteAsync(PromoteRequest request) =>
        CallAsync((links, options) => links.PromoteAsync(new(request) { Tenant = tenant }, options));

    public Task<ReplicationStatus> ResumeAsync(ResumeRequest request) =>
        CallAsync((links, options) => links.ResumeAsync(request, options));

    public Task<ReplicationStatus> CancelAsync(bool remove, bool force)
    {
        var request = new CancelRequest
        {
            Tenant = tenant,
            Remove = remove,
            Force = force,
        };
        return CallAsync((links, options) => links.CancelAsync(request, options));
    }

    public Task<ReplicationStatus> RejoinAsync(RejoinRequest request) =>
        CallAsync((links, options) => links.RejoinAsync(request, options));

    public Task<ReplicationStatus> EraseHistoryAsync(long revision) =>
        CallAsync((links, options) => links.EraseHistoryAsync(new() { Revision = revision }, options));

    public IAsyncEnumerable<LostWritesResponse> LostWritesAsync() =>
        run.Connection.Member.StreamAsync(
            (channel, headers) => new ReplicationServiceClient(channel).LostWrites(new(), headers),
            CancellationToken.None
        );

    /// <summary>Polls until the link is done or has been removed, and prints its progress in the meantime.</summary>
    /// <param name="status">The response to the request whose outcome is awaited.</param>
    /// <param name="advice">What the user can do after a timeout.</param>
    public async Task<ReplicationStatus> WaitAsync(
        ReplicationStatus status,
        Func<LinkStatus, bool> isDone,
        string advice
    )
    {
        var waited = Stopwatch.StartNew();
        var progress = new ProgressPrinter(run.Error);
        var outage = (string?)null;
        while (LinkIn(status) is { } link && !isDone(link))
        {
            var state = outage ?? LinkFormat.Summary(link);
            if (waited.Elapsed > timeout)
                throw new ConfigurationException($"timed out after {GoDuration.Format(timeout)} ({state}); {advice}");
            progress.Report($"Waiting: {state}");
            await Task.Delay(PollInterval);
            try
            {
                status = await StatusAsync();
                outage = null;
            }
            catch (ClientException e) when (e.Code is StatusCode.Unavailable or StatusCode.DeadlineExceeded)
            {
                outage = "the member is unavailable";
            }
        }
        return status;
    }

    Task<ReplicationStatus> CallAsync(
        Func<ReplicationServiceClient, CallOptions, AsyncUnaryCall<ReplicationStatus>> call
    ) =>
        run.Connection.Member.CallAsync(
            (channel, options) => call(new(channel), options),
            RequestTimeout,
            CancellationToken.None
        );

    static TimeSpan ReadTimeout(string text) =>
        GoDuration.Parse(text) is { Ticks: >= 0 } duration
            ? duration
            : throw new ConfigurationException($"{Timeout.Name} must be a duration such as 30s or 1h, not '{text}'");
}
