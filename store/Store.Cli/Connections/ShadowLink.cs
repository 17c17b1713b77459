using System.CommandLine;
using System.Diagnostics;
using Google.Protobuf;
using Store.Client;
using Store.Protocol;
using Store.Protocol.Etcdserverpb;
using Store.Protocol.Replication;
using static Store.Cli.Options.CommandOptions;

namespace Store.Cli.Connections;

/// <summary>
/// Provides what a restore needs and a shadow does not serve: current reads, for which it waits until the shadow has
/// caught up, and writes. Those go to etcd with the user's own credentials, so that access to a shadow never grants
/// access to etcd.
/// </summary>
/// <param name="parsed">The command line, or <c>null</c> if the command has none of the <see cref="Options"/>.</param>
sealed class ShadowLink(MemberClient member, ParseResult? parsed)
{
    const int SampleKeys = 20;

    static readonly TimeSpan CatchUpTimeout = TimeSpan.FromSeconds(30);
    static readonly TimeSpan PollInterval = TimeSpan.FromMilliseconds(50);

    static readonly Option<string> Endpoint = Value(
            "--etcd-endpoint",
            "URL",
            "With a shadow: the etcd member that receives direct writes (default: the shadow's)."
        ),
        CAFile = Value("--etcd-cacert", "FILE", "With a shadow: the CA bundle for etcd (default: --cacert)."),
        CertFile = Value("--etcd-cert", "FILE", "With a shadow: the client certificate for etcd (default: --cert)."),
        KeyFile = Value("--etcd-key", "FILE", "With a shadow: the private key for etcd (default: --key).");

    public static IReadOnlyList<Option> Options { get; } = [Endpoint, CAFile, CertFile, KeyFile];

    /// <summary>
    /// Waits until the shadow has every write that etcd acknowledged before the call. Returns <c>false</c> if the
    /// member is not a shadow, or if the user may not read its status.
    /// </summary>
    /// <exception cref="ConfigurationException">The shadow does not catch up.</exception>
    public async Task<bool> CatchUpAsync(CancellationToken cancellation)
    {
        var link = await FindAsync(cancellation);
        // This is the member's current time, so the clock of this host does not matter.
        var calledMs = link?.Progress.SyncedTimeMs + link?.LagMs;
        for (var waited = Stopwatch.StartNew(); link is not null; link = await FindAsync(cancellation))
        {
            if (link.Progress.SyncedTimeMs >= calledMs)
                return true;
            // A link that has been blocked for as long is not about to recover.
            var blocked = TimeSpan.FromMilliseconds(link.Progress.Problem is null ? 0 : link.LagMs);
            if (waited.Elapsed > CatchUpTimeout || blocked > CatchUpTimeout)
                throw new ConfigurationException(
                    "the shadow lacks etcd's latest writes: "
                        + ControlCharacters.Escape(link.Progress.Problem?.Message ?? "wait until it has caught up")
                );
            await Task.Delay(PollInterval, cancellation);
        }
        return false;
    }

    /// <summary>Returns whether the member is a shadow, and the command's user may read its status.</summary>
    public async Task<bool> IsAvailableAsync()
    {
        try
        {
            return await FindAsync(CancellationToken.None) is not null;
        }
        catch (ClientException e)
            when (e.Code is Grpc.Core.StatusCode.InvalidArgument or Grpc.Core.StatusCode.Unauthenticated)
        {
            return false;
        }
    }

    /// <summary>Connects to the etcd cluster that the shadow follows. Returns <c>null</c> if it is none.</summary>
    /// <exception cref="ConfigurationException">No member of that cluster accepts the connection.</exception>
    public async Task<MemberClient?> ConnectAsync(CancellationToken cancellation)
    {
        if (await FindAsync(cancellation) is not { Link: var link })
            return null;
        var problem = "";
        foreach (var url in parsed?.GetValue(Endpoint) is { } specified ? [specified] : link.Source.Urls.ToArray())
        {
            MemberClient? etcd = null;
            try
            {
                etcd = new MemberClient(OptionsFor(url));
                if (await IsSourceAsync(etcd, link, cancellation))
                    return etcd;
                problem = $"{ControlCharacters.Escape(url)} belongs to another cluster";
            }
            catch (ClientException e)
            {
                problem = e.Message;
            }
            etcd?.Dispose();
        }
        throw new ConfigurationException(
            $"it requires a write to etcd, which failed ({problem}); specify {Endpoint.Name}, {CAFile.Name},"
                + $" {CertFile.Name} and {KeyFile.Name}"
        );
    }

    /// <summary>
    /// The shadow's URL may be a loopback address, at which this host has another cluster. Clusters that were started
    /// with the same flags have the same ID, so their keys are compared too.
    /// </summary>
    async Task<bool> IsSourceAsync(MemberClient etcd, Link link, CancellationToken cancellation)
    {
        var theirs = await SampleAsync(etcd, revision: 0, cancellation);
        if (theirs.Header.ClusterId != link.Identity?.Incarnation || !await CatchUpAsync(cancellation))
            return false;
        try
        {
            var own = await SampleAsync(member, theirs.Header.Revision, cancellation);
            return own.Count == theirs.Count && own.Kvs.Equals(theirs.Kvs);
        }
        catch (ClientException e) when (e.Code == Grpc.Core.StatusCode.OutOfRange)
        {
            return false;
        }
    }

    static Task<RangeResponse> SampleAsync(MemberClient server, long revision, CancellationToken cancellation)
    {
        var request = new RangeRequest
        {
            Key = ByteString.CopyFrom(0),
            RangeEnd = ByteString.CopyFrom(0),
            Limit = SampleKeys,
            Revision = revision,
            Serializable = revision != 0,
        };
        return server.CallAsync((channel, call) => new KV.KVClient(channel).RangeAsync(request, call), cancellation);
    }

    MemberOptions OptionsFor(string url) =>
        member.Options with
        {
            Endpoint =
                Uri.TryCreate(url, UriKind.Absolute, out var endpoint) && endpoint.Scheme is "http" or "https"
                    ? endpoint
                    : throw new ConfigurationException($"{Endpoint.Name} must be a URL such as https://10.0.0.1:2379"),
            CAFile = parsed?.GetValue(CAFile) ?? member.Options.CAFile,
            CertFile = parsed?.GetValue(CertFile) ?? member.Options.CertFile,
            KeyFile = parsed?.GetValue(KeyFile) ?? member.Options.KeyFile,
        };

    async Task<LinkStatus?> FindAsync(CancellationToken cancellation)
    {
        try
        {
            var status = await member.CallAsync(
                (channel, call) => new ReplicationService.ReplicationServiceClient(channel).StatusAsync(new(), call),
                cancellation
            );
            return status.Cluster is { Link.IsShadow: true } link ? link : null;
        }
        catch (ClientException e) when (e.Code == Grpc.Core.StatusCode.PermissionDenied)
        {
            return null;
        }
    }
}
