using System.CommandLine;
using System.Diagnostics;
using System.Text.Json.Nodes;
using Google.Protobuf;
using Grpc.Core;
using Grpc.Net.Client;
using Store.Cli.Connections;
using Store.Cli.Options;
using Store.Client;
using Store.Protocol;
using Store.Protocol.Etcdserverpb;

namespace Store.Commands.Etcdctl;

/// <summary>
/// Implements <c>etcdctl endpoint health</c> with the output format of etcdctl 3.5. The check reads a key from each
/// endpoint, which requires a quorum, and then lists the active alarms.
/// </summary>
static class EndpointHealthCommand
{
    static readonly TimeSpan DefaultTimeout = TimeSpan.FromSeconds(5);

    static readonly Option<bool> AllMembers = CommandOptions.Switch("--cluster", "Check all members of the cluster.");

    /// <summary>The result of checking one endpoint.</summary>
    /// <param name="Error">The reason for the failure, or <c>null</c> if the endpoint is healthy.</param>
    readonly record struct Health(string Endpoint, TimeSpan Took, string? Error);

    public static Command Create()
    {
        var command = new Command("health", "Check the health of the endpoints.") { AllMembers };
        command.SetAction(RunAsync);
        return command;
    }

    static async Task<int> RunAsync(ParseResult parsed)
    {
        var output = Console.Out;
        var error = Console.Error;
        var flags = FlagReader.WithVariables(parsed);
        var timeout = ConnectionSettings.ReadCommandTimeout(flags) ?? DefaultTimeout;
        using var listing = new CancellationTokenSource(timeout);
        var endpoints = await EndpointsAsync(parsed, listing.Token);
        using var checking = new CancellationTokenSource(timeout);
        var all = await Task.WhenAll(endpoints.Select(endpoint => CheckAsync(parsed, endpoint, checking.Token)));
        if (flags.Text(CommandOptions.WriteOut) == "json")
            await output.WriteLineAsync(new JsonArray([.. all.Select(ToJson)]).ToJsonString());
        else
            foreach (var (endpoint, took, failure) in all)
                await (failure is null ? output : error).WriteLineAsync(
                    failure is null
                        ? $"{endpoint} is healthy: successfully committed proposal: took = {GoDuration.Format(took)}"
                        : $"{endpoint} is unhealthy: failed to commit proposal: {failure}"
                );
        if (all.All(health => health.Error is null))
            return 0;
        await error.WriteLineAsync("Error: unhealthy cluster");
        return 1;
    }

    static async Task<string[]> EndpointsAsync(ParseResult parsed, CancellationToken deadline)
    {
        var named = await ConnectionOptions.EndpointsAsync(parsed);
        if (!parsed.GetValue(AllMembers))
            return named;
        try
        {
            using var member = new MemberClient(ConnectionOptions.Read(parsed, named[0]));
            var list = await CallAsync(
                member,
                (channel, call) => new Cluster.ClusterClient(channel).MemberListAsync(new(), call),
                deadline
            );
            return [.. list.Members.SelectMany(one => one.ClientURLs)];
        }
        catch (Exception exception) when (exception is ClientException or OperationCanceledException)
        {
            throw new ConfigurationException(
                $"failed to fetch endpoints from etcd cluster member list: {Describe(exception)}"
            );
        }
    }

    static async Task<Health> CheckAsync(ParseResult parsed, string endpoint, CancellationToken deadline)
    {
        var started = Stopwatch.GetTimestamp();
        string? failure;
        try
        {
            using var member = new MemberClient(ConnectionOptions.Read(parsed, endpoint));
            failure = await ReadAsync(member, deadline) ?? await AlarmsAsync(member, deadline);
        }
        catch (ClientException exception)
        {
            // The CA file cannot be read.
            failure = exception.Message;
        }
        return new(endpoint, Stopwatch.GetElapsedTime(started), failure);
    }

    /// <summary>
    /// Reads a key and returns the error, or <c>null</c> on success. A permission error counts as success, because the
    /// request still required a quorum.
    /// </summary>
    static async Task<string?> ReadAsync(MemberClient member, CancellationToken deadline)
    {
        try
        {
            await CallAsync(
                member,
                (channel, call) =>
                    new KV.KVClient(channel).RangeAsync(new() { Key = ByteString.CopyFromUtf8("health") }, call),
                deadline
            );
            return null;
        }
        catch (Exception exception) when (exception is ClientException or OperationCanceledException)
        {
            return exception.InnerException is RpcException { StatusCode: StatusCode.PermissionDenied }
                ? null
                : Describe(exception);
        }
    }

    static async Task<string?> AlarmsAsync(MemberClient member, CancellationToken deadline)
    {
        try
        {
            var response = await CallAsync(
                member,
                (channel, call) => new Maintenance.MaintenanceClient(channel).AlarmAsync(new(), call),
                deadline
            );
            return response.Alarms.Count == 0
                ? null
                : "Active Alarm(s): "
                    + string.Concat(response.Alarms.Select(alarm => alarm.Alarm.ToString().ToUpperInvariant() + " "));
        }
        catch (Exception exception) when (exception is ClientException or OperationCanceledException)
        {
            return "Unable to fetch the alarm list";
        }
    }

    static Task<T> CallAsync<T>(
        MemberClient member,
        Func<GrpcChannel, CallOptions, AsyncUnaryCall<T>> call,
        CancellationToken deadline
    ) =>
        member.InvokeAsync(
            (channel, headers) => call(channel, new(headers, cancellationToken: deadline)).ResponseAsync,
            deadline
        );

    /// <summary>Returns the error that the member sent, or the reason that the member could not be reached.</summary>
    static string Describe(Exception exception) =>
        exception.InnerException switch
        {
            RpcException { StatusCode: StatusCode.Cancelled or StatusCode.DeadlineExceeded } =>
                "context deadline exceeded",
            RpcException { Status.DebugException: { } cause } => cause.GetBaseException().Message,
            RpcException response => response.Status.Detail,
            _ when exception is OperationCanceledException => "context deadline exceeded",
            _ => exception.Message,
        };

    static JsonObject ToJson(Health health)
    {
        var json = new JsonObject
        {
            ["endpoint"] = health.Endpoint,
            ["health"] = health.Error is null,
            ["took"] = GoDuration.Format(health.Took),
        };
        if (health.Error is not null)
            json["error"] = health.Error;
        return json;
    }
}
