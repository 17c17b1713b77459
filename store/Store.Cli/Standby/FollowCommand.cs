using System.CommandLine;
using Grpc.Core;
using Store.Cli.Links;
using Store.Cli.Options;
using Store.Client;
using Store.Protocol;
using Store.Protocol.Replication;

namespace Store.Cli.Standby;

/// <summary>Implements <c>store standby follow</c>.</summary>
static class FollowCommand
{
    const string Description = """
        Set the cluster that this cluster replicates, or change its URLs or credentials.

        For example:
          store standby follow https://a1:2379,https://a2:2379,https://a3:2379 --credentials-dir site-a

        An empty cluster becomes a standby, and its users are replaced with those of the source.
        A cluster that has data keeps its role, and becomes the standby when the source is promoted.
        The command returns after the first contact with the source. A copy continues in the background.
        """;

    static readonly Argument<string> Urls = new("URLS")
    {
        Description = "Comma-separated client URLs of the source, or its backup location, such as s3://BUCKET/PREFIX.",
    };

    public static Command Create() =>
        new Command("follow", Description) { Urls }.WithStandbyAction(
            RunAsync,
            SourceOptions.Credentials,
            Vocabulary.S3Endpoint,
            Vocabulary.S3Region,
            Vocabulary.S3PathStyle,
            Vocabulary.AzureEndpoint,
            LinkClient.Timeout
        );

    static async Task<int> RunAsync(StandbyInvocation run)
    {
        var source = SourceOptions.Read(run.Parsed, run.Parsed.GetRequiredValue(Urls));
        if (run.Parsed.IsSpecified(Vocabulary.S3Endpoint) && run.Parsed.IsSpecified(Vocabulary.AzureEndpoint))
            throw new ConfigurationException("--s3-endpoint and --azure-endpoint are mutually exclusive");
        source.Endpoint = run.Parsed.GetValue(Vocabulary.S3Endpoint)
            ?? run.Parsed.GetValue(Vocabulary.AzureEndpoint)
            ?? "";
        source.Region = run.Parsed.GetValue(Vocabulary.S3Region) ?? "";
        source.PathStyle = run.Has(Vocabulary.S3PathStyle);
        var status = await WaitForContactAsync(run, await run.Link.FollowAsync(source));
        if (StandbyInvocation.RequireLink(status).Progress.Problem is { } problem)
            throw new ConfigurationException(
                $"the source was saved, but replication is blocked by {LinkFormat.Problem(problem)}"
            );
        return run.Report(
            status,
            status.Role == ClusterRole.Standby
                ? $"This cluster is a standby of {LinkFormat.Source(source)}."
                : $"This cluster will become a standby of {LinkFormat.Source(source)} when that cluster is promoted."
        );
    }

    static async Task<ReplicationStatus> WaitForContactAsync(StandbyInvocation run, ReplicationStatus accepted)
    {
        try
        {
            return await run.Link.WaitAsync(
                accepted,
                link => link.Progress is { SourceRevision: > 0 } or { Problem: not null },
                "the source was saved; check the link with 'store standby status'"
            );
        }
        // The credentials were valid a request ago, so the copy has replaced the users, which proves the contact.
        catch (ClientException e)
            when (accepted.Role == ClusterRole.Standby
                && e.Code is StatusCode.Unauthenticated or StatusCode.InvalidArgument or StatusCode.PermissionDenied
            )
        {
            await run.Error.WriteLineAsync("warning: this cluster now requires the credentials of the source's users");
            return accepted;
        }
    }
}
