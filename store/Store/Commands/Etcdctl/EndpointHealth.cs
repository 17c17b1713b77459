using System.Diagnostics;
using System.Text;
using System.Text.Json;
using Google.Protobuf;
using Grpc.Core;
using Store.Agent;
using Store.Protocol;
using Store.Protocol.Etcdserverpb;
using Store.Server;

namespace Store;

/// <summary>Asks each endpoint for a key, as etcdctl does, which needs a quorum; then for alarms.</summary>
static class EndpointHealth
{
    /// <param name="Error">Null when all is well.</param>
    readonly record struct Health(string Endpoint, TimeSpan Took, string? Error);

    /// <summary>Writes what etcdctl 3.5 writes.</summary>
    public static async Task<int> RunAsync(CommandArguments given, TextWriter output, TextWriter error)
    {
        if (given.WantsHelp)
        {
            await output.WriteLineAsync($"etcdctl endpoint health [--cluster] [-w json]\n\n{MemberFlags.Help}");
            return 0;
        }
        var patience = GoDuration.Parse(MemberFlags.Value(given, Variable, "command-timeout") ?? "5s")
            ?? throw new ConfigurationException("--command-timeout must be a duration such as 5s");
        using var listing = new CancellationTokenSource(patience);
        var endpoints = await EndpointsAsync(given, listing.Token);
        using var asking = new CancellationTokenSource(patience);
        var all = await Task.WhenAll(endpoints.Select(endpoint => AskAsync(given, endpoint, asking.Token)));
        if (MemberFlags.Value(given, Variable, "write-out") == "json")
            await output.WriteLineAsync(Json(all));
        else
            foreach (var (endpoint, took, why) in all)
                await (why is null ? output : error).WriteLineAsync(
                    why is null
                        ? $"{endpoint} is healthy: successfully committed proposal: took = {GoDuration.Format(took)}"
                        : $"{endpoint} is unhealthy: failed to commit proposal: {why}"
                );
        if (all.All(health => health.Error is null))
            return 0;
        await error.WriteLineAsync("Error: unhealthy cluster");
        return 1;
    }

    static string? Variable(string name) => Environment.GetEnvironmentVariable(name);

    static async Task<string[]> EndpointsAsync(CommandArguments given, CancellationToken patience)
    {
        var named = MemberFlags.EndpointsOf(given, Variable);
        if (!given.Has("cluster"))
            return named;
        try
        {
            using var member = new MemberClient(MemberFlags.OptionsOf(given, Variable, named[0]));
            var list = await member.AskAsync(
                (channel, headers) =>
                    new Cluster.ClusterClient(channel)
                        .MemberListAsync(new(), headers, cancellationToken: patience)
                        .ResponseAsync,
                patience
            );
            return [.. list.Members.SelectMany(one => one.ClientURLs)];
        }
        catch (Exception exception) when (exception is BackupException or OperationCanceledException)
        {
            throw new ConfigurationException(
                $"failed to fetch endpoints from etcd cluster member list: {WhyNot(exception)}"
            );
        }
    }

    static async Task<Health> AskAsync(CommandArguments given, string endpoint, CancellationToken patience)
    {
        var started = Stopwatch.GetTimestamp();
        string? why;
        try
        {
            using var member = new MemberClient(MemberFlags.OptionsOf(given, Variable, endpoint));
            why = await ReadAsync(member, patience) ?? await AlarmsAsync(member, patience);
        }
        catch (BackupException exception)
        {
            // Its authority cannot be read.
            why = exception.Message;
        }
        return new(endpoint, Stopwatch.GetElapsedTime(started), why);
    }

    /// <summary>Null when it answers. A user who may not read the key has heard so from a quorum.</summary>
    static async Task<string?> ReadAsync(MemberClient member, CancellationToken patience)
    {
        try
        {
            await member.AskAsync(
                (channel, headers) =>
                    new KV.KVClient(channel)
                        .RangeAsync(
                            new() { Key = ByteString.CopyFromUtf8("health") },
                            headers,
                            cancellationToken: patience
                        )
                        .ResponseAsync,
                patience
            );
            return null;
        }
        catch (Exception exception) when (exception is BackupException or OperationCanceledException)
        {
            return exception.InnerException is RpcException { StatusCode: StatusCode.PermissionDenied }
                ? null
                : WhyNot(exception);
        }
    }

    static async Task<string?> AlarmsAsync(MemberClient member, CancellationToken patience)
    {
        try
        {
            var answer = await member.AskAsync(
                (channel, headers) =>
                    new Maintenance.MaintenanceClient(channel)
                        .AlarmAsync(new(), headers, cancellationToken: patience)
                        .ResponseAsync,
                patience
            );
            return answer.Alarms.Count == 0
                ? null
                : "Active Alarm(s): "
                    + string.Concat(answer.Alarms.Select(alarm => alarm.Alarm.ToString().ToUpperInvariant() + " "));
        }
        catch (Exception exception) when (exception is BackupException or OperationCanceledException)
        {
            return "Unable to fetch the alarm list";
        }
    }

    /// <summary>What the member has said, or why it could not be asked.</summary>
    static string WhyNot(Exception exception) =>
        exception.InnerException switch
        {
            RpcException { StatusCode: StatusCode.Cancelled or StatusCode.DeadlineExceeded } =>
                "context deadline exceeded",
            RpcException { Status.DebugException: { } cause } => cause.GetBaseException().Message,
            RpcException answer => answer.Status.Detail,
            _ when exception is OperationCanceledException => "context deadline exceeded",
            _ => exception.Message,
        };

    static string Json(IEnumerable<Health> all)
    {
        using var text = new MemoryStream();
        using (var writer = new Utf8JsonWriter(text))
        {
            writer.WriteStartArray();
            foreach (var (endpoint, took, why) in all)
            {
                writer.WriteStartObject();
                writer.WriteString("endpoint", endpoint);
                writer.WriteBoolean("health", why is null);
                writer.WriteString("took", GoDuration.Format(took));
                if (why is not null)
                    writer.WriteString("error", why);
                writer.WriteEndObject();
            }
            writer.WriteEndArray();
        }
        return Encoding.UTF8.GetString(text.ToArray());
    }
}
