using System.Net;
using System.Net.Http.Headers;
using System.Security.Cryptography;
using System.Text;
using System.Text.Json;
using System.Text.Json.Serialization;
using System.Text.Json.Serialization.Metadata;
using k8s.Models;
using Operator.Controller.Errors;
using Operator.Controller.KubernetesApi;
using Operator.Core.Backup;
using Operator.Core.Migration;
using Operator.Core.Model;

namespace Operator.Controller.Members;

/// <summary>Asks backup agents how things stand, and for backups. An agent that does not answer is as good as
/// none.</summary>
/// <param name="dial">The way to each pod.</param>
sealed class AgentClient(MemberDialer dial)
{
    static readonly TimeSpan RequestTimeout = TimeSpan.FromSeconds(2);

    /// <summary>Of an answer. One that lists a hundred backups that cannot be used has half of it.</summary>
    const int MaxResponseBytes = 64 << 10;

    /// <summary>Of those in pods that run, whatever their member says.</summary>
    public async Task<IReadOnlyDictionary<MemberName, AgentReport>> AllAsync(
        ObjectKey cluster,
        IReadOnlyList<V1Pod> pods,
        CancellationToken cancellation
    )
    {
        var responses = await Task.WhenAll(
            from pod in pods
            where pod.Spec?.Containers?.Any(container => container.Name == ContainerNames.Agent) == true
            where pod.Status is { Phase: "Running", PodIP.Length: > 0 }
            let member = MemberName.OfPod(cluster.Name, pod.Metadata.Name)
            where member is not null
            select QueryAsync(member!.Value, pod)
        );
        return responses.Where(one => one.Report is not null).ToDictionary(one => one.Member, one => one.Report!);

        async Task<(MemberName Member, AgentReport? Report)> QueryAsync(MemberName member, V1Pod pod)
        {
            var response = await StatusAsync(pod.Status.PodIP, AgentJson.Default.AgentReport, cancellation);
            if (response is not { HasPossibleTimes: true } || response.Bounded() is not { } report)
                return (member, null);
            return (member, report with { Location = report.Location is null ? null : AgentContainer.LocationOf(pod) });
        }
    }

    /// <summary>Of the member that copies an etcd; null when nobody does, or it does not answer.</summary>
    public async Task<MigrationProgress?> EtcdCopyAsync(IReadOnlyList<V1Pod> pods, CancellationToken cancellation) =>
        pods.FirstOrDefault(pod => PodHealth.MigrationStatus(pod) is { State.Running: not null })
            is { Status.PodIP: { Length: > 0 } ip }
            ? (await StatusAsync(ip, AgentJson.Default.MigrationProgress, cancellation))?.Bounded()
            : null;

    /// <summary>For a full backup that is newer than the one named.</summary>
    /// <param name="agent">The agent's control port.</param>
    /// <param name="after">Empty when there is none.</param>
    /// <param name="password">That the agent logs in with, where members ask who calls. It is not sent: the agent knows
    /// what was made with it.</param>
    public async Task<ReconcileError?> RequestFullBackupAsync(
        MemberEndpoint agent,
        MemberName member,
        string after,
        string? password,
        CancellationToken cancellation
    )
    {
        using var request = new HttpRequestMessage(HttpMethod.Post, new Uri($"{agent.Url}/full?after={after}"));
        if (password is not null)
            request.Headers.Authorization = new AuthenticationHeaderValue("HMAC", Proof(password, after));
        return await SendAsync(
            agent,
            async (client, deadline) =>
            {
                using var response = await client.SendAsync(
                    request,
                    HttpCompletionOption.ResponseHeadersRead,
                    deadline
                );
                return response.IsSuccessStatusCode ? null : new AgentError(member, response.StatusCode);
            },
            cancellation
        );
    }

    Task<T?> StatusAsync<T>(string ip, JsonTypeInfo<T> type, CancellationToken cancellation)
        where T : class
    {
        var agent = new MemberEndpoint(ip, Ports.Agent, ip, Tls: null);
        return SendAsync(
            agent,
            async (client, deadline) =>
                JsonSerializer.Deserialize(await client.GetStringAsync(new Uri($"{agent.Url}/status"), deadline), type),
            cancellation
        );
    }

    /// <summary>Connections are made anew each time: passes are seconds apart, and pods come and go.</summary>
    async Task<T?> SendAsync<T>(
        MemberEndpoint agent,
        Func<HttpClient, CancellationToken, Task<T?>> send,
        CancellationToken cancellation
    )
        where T : class
    {
        using var deadline = CancellationTokenSource.CreateLinkedTokenSource(cancellation);
        deadline.CancelAfter(RequestTimeout);
        try
        {
            using var client = new HttpClient(dial(agent, shown: null))
            {
                MaxResponseContentBufferSize = MaxResponseBytes,
            };
            return await send(client, deadline.Token);
        }
        catch (Exception) when (!cancellation.IsCancellationRequested)
        {
            return null;
        }
    }

    static string Proof(string password, string after) =>
        Convert.ToHexStringLower(
            HMACSHA256.HashData(Encoding.UTF8.GetBytes(password), Encoding.UTF8.GetBytes($"full after {after}"))
        );
}

/// <summary>An agent rejected a request. Its response body is untrusted and is never quoted.</summary>
sealed record AgentError(MemberName Member, HttpStatusCode Status)
    : ReconcileError($"the agent of {Member} refuses to take a backup: {(int)Status} ({Explain(Status)})")
{
    static string Explain(HttpStatusCode status) =>
        status switch
        {
            HttpStatusCode.Unauthorized => "the request does not prove that the operator knows its password",
            HttpStatusCode.ServiceUnavailable => "it cannot read its password",
            _ => "its log says why",
        };
}

[JsonSourceGenerationOptions(PropertyNamingPolicy = JsonKnownNamingPolicy.CamelCase)]
[JsonSerializable(typeof(AgentReport))]
[JsonSerializable(typeof(MigrationProgress))]
sealed partial class AgentJson : JsonSerializerContext;
