using System.Collections.Concurrent;
using System.Net;
using System.Text;
using k8s.Models;
using Operator.Api;
using Operator.Controller.KubernetesApi;
using Operator.Core.Model;
using Operator.Core.Tls;

namespace Operator.Controller.Observers;

/// <summary>
/// Reads a cluster's certificate Secrets and trust bundles, and its Certificates if cert-manager is the issuer.
/// </summary>
/// <remarks>
/// They are listed rather than watched, because a restricted installation can read Secrets only in some namespaces. An
/// unchanged Secret keeps the same instance, so that its certificates are parsed only once.
/// </remarks>
sealed class CertificateObserver(KubeApi api)
{
    /// <summary>
    /// The interval between list requests for an idle cluster. Each request makes the API server read all Secrets in
    /// the namespace, which is too expensive to do for every reconcile.
    /// </summary>
    static readonly TimeSpan IdleInterval = TimeSpan.FromMinutes(1);

    readonly ConcurrentDictionary<ObjectKey, IReadOnlyList<V1Secret>> last = new();

    /// <summary>
    /// The resource version of each StoreCluster when its Secrets were last listed. The entry is removed as soon as a
    /// reconcile finds that the cluster is not idle.
    /// </summary>
    readonly ConcurrentDictionary<ObjectKey, (string Version, DateTime ListedAt, TlsObservation Tls)> current = new();

    /// <summary>Returns the view with the Secrets added, or with the error that prevented reading them.</summary>
    public async Task<ClusterView> AddToAsync(ClusterView view, CancellationToken cancellation)
    {
        var key = ObjectKey.Of(view.Cluster);
        var version = view.Cluster.Metadata.ResourceVersion;
        if (
            current.TryGetValue(key, out var listed)
            && listed.Version == version
            && view.ObservedAt - listed.ListedAt < IdleInterval
        )
            return (view with { Secrets = last[key] }).With(listed.Tls);
        Invalidate(key);
        view = await ListAsync(view, cancellation);
        if (view.Tls.SecretsError is null)
            view = await AddReferencedAsync(view, cancellation);
        // Reuse the result only for self-signed certificates. Secrets from other issuers are updated externally, and
        // the operator may be waiting for such an update.
        if (
            view.Tls is { SecretsError: null, ExternalSecrets.Count: 0 }
            && TlsSides.All.All(side => view.Spec.Issuer(side).IsSelfSigned)
        )
            current[key] = (version, view.ObservedAt, view.Tls);
        return view;
    }

    /// <summary>Makes the next reconcile list the Secrets again.</summary>
    public void Invalidate(ObjectKey key) => current.TryRemove(key, out _);

    public void Forget(ObjectKey key)
    {
        Invalidate(key);
        last.TryRemove(key, out _);
    }

    async Task<ClusterView> ListAsync(ClusterView view, CancellationToken cancellation)
    {
        var response = await api.ListAsync<V1Secret>(
            view.Namespace,
            $"{Labels.Cluster}={view.Name}",
            fields: null,
            cancellation
        );
        if (response.Error is { } error)
            return MapError(view, error);
        // An unreadable Secret must not be treated as missing, because it would then be recreated.
        if (
            response.Value!.Unreadable.FirstOrDefault(unreadable =>
                ReservedNames.Contains(view.Name, unreadable.Key.Name)
            ) is
            { } unreadable
        )
            return view.With(view.Tls with { SecretsError = $"Secret {unreadable.Key.Name}: {unreadable.Message}" });
        // Keep only the Secrets with reserved names, because they stay in memory until the next reconcile. Any user
        // could have added the operator's label to unrelated Secrets.
        var read = response
            .Value.Items.Where(secret => ReservedNames.Contains(view.Name, secret.Metadata.Name))
            .ToList();
        foreach (var name in ProvidedCertificates.Names(view.Spec))
        {
            var one = await api.GetAsync<V1Secret>(new ObjectKey(view.Namespace, name), cancellation);
            if (one.Error is { NotFound: false } rejected)
                return MapError(view, rejected);
            if (one.Value is { } secret && read.All(other => other.Metadata.Name != name))
                read.Add(secret);
        }

        var known = ReuseUnchanged(ObjectKey.Of(view.Cluster), read);
        var external = known
            .Where(secret => !IsManagedByOperator(secret))
            .ToDictionary(secret => secret.Name(), StringComparer.Ordinal);
        view = view with { Secrets = [.. known.Where(IsManagedByOperator)] };
        return await AddManagedAsync(view.With(view.Tls with { ExternalSecrets = external }), cancellation);
    }

    /// <summary>Adds the trust bundles, and the Secrets with which the members replicate.</summary>
    async Task<ClusterView> AddReferencedAsync(ClusterView view, CancellationToken cancellation)
    {
        var bundles = new Dictionary<TlsSide, TrustBundle>();
        foreach (var side in TlsSides.All)
        {
            if (view.Spec.TrustBundle(side) is { } spec)
                bundles[side] = await ReadBundleAsync(view.Namespace, spec, side, cancellation);
        }

        var links = new List<V1Secret>();
        LocalReference?[] references = [view.Spec.Replication?.TlsSecret, view.Spec.Shadow?.CredentialsSecret];
        foreach (var reference in references.OfType<LocalReference>())
        {
            // The link reports its own problem if the Secret is missing.
            if ((await api.GetAsync<V1Secret>(new(view.Namespace, reference.Name), cancellation)).Value is { } secret)
                links.Add(secret);
        }

        return view.With(view.Tls with { TrustBundles = bundles, LinkSecrets = links });
    }

    async Task<TrustBundle> ReadBundleAsync(
        string @namespace,
        TrustBundleSpec spec,
        TlsSide side,
        CancellationToken cancellation
    )
    {
        TrustBundle Result(IDictionary<string, byte[]>? entries, ApiError? error) =>
            error switch
            {
                null or { NotFound: true } => TrustBundle.Read(spec, side, entries),
                { Status: HttpStatusCode.Forbidden } or { IsUnreadable: true } => TrustBundle.Unreadable(
                    spec,
                    side,
                    $"{error}"
                ),
                _ => throw new HttpRequestException($"{error}"),
            };

        if (spec.Secret is { Name: var name })
        {
            var (secret, secretError) = await api.GetAsync<V1Secret>(new(@namespace, name), cancellation);
            return Result(secret is null ? null : secret.Data ?? new Dictionary<string, byte[]>(), secretError);
        }

        var (map, mapError) = await api.GetAsync<V1ConfigMap>(new(@namespace, spec.ConfigMap!.Name), cancellation);
        var texts = map is null ? null : map.Data ?? new Dictionary<string, string>();
        return Result(texts?.ToDictionary(entry => entry.Key, entry => Encoding.UTF8.GetBytes(entry.Value)), mapError);
    }

    /// <summary>
    /// Adds a persistent error to the view: missing permissions, or Secrets that are too large or too numerous. Any
    /// other error may be transient, so it aborts the reconcile and leaves the status unchanged.
    /// </summary>
    static ClusterView MapError(ClusterView view, ApiError error) =>
        view.With(
            view.Tls with
            {
                SecretsError = error switch
                {
                    { Status: HttpStatusCode.Forbidden } =>
                        $"the operator has no permission to access Secrets in namespace {view.Namespace}; add the"
                            + $" namespace to the chart value rbac.secretNamespaces ({error})",
                    { IsUnreadable: true } => error.Detail,
                    _ => throw new HttpRequestException($"{error}"),
                },
            }
        );

    async Task<ClusterView> AddManagedAsync(ClusterView view, CancellationToken cancellation)
    {
        if (TlsSides.All.All(side => view.Spec.Issuer(side).CertManager is null))
            return view;
        var response = await api.ListManagedAsync<ManagedCertificate>(ObjectKey.Of(view.Cluster), cancellation);
        return response.Error is { } error
            ? view.With(view.Tls with { CertificatesError = MapError(error) })
            : view.With(view.Tls with { Certificates = response.Value!.Items });
    }

    static (Reason, string) MapError(ApiError error) =>
        error.Status switch
        {
            HttpStatusCode.NotFound => (
                TlsReasons.CertManagerMissing,
                "this Kubernetes cluster does not serve certificates.cert-manager.io/v1; install cert-manager and its"
                    + " CustomResourceDefinitions"
            ),
            HttpStatusCode.Forbidden => (
                TlsReasons.CertManagerForbidden,
                $"the operator has no permission to manage cert-manager Certificates; set the chart value"
                    + $" rbac.certManager to true: {error.Detail}"
            ),
            _ => (TlsReasons.CertManagerUnreadable, $"the Certificates cannot be read: {error}"),
        };

    List<V1Secret> ReuseUnchanged(ObjectKey cluster, IEnumerable<V1Secret> read)
    {
        var before = last.GetValueOrDefault(cluster) ?? [];
        var known = read.Select(secret =>
                before.FirstOrDefault(same =>
                    same.Metadata.Uid == secret.Metadata.Uid
                    && same.Metadata.ResourceVersion == secret.Metadata.ResourceVersion
                ) ?? secret
            )
            .ToList();
        last[cluster] = known;
        return known;
    }

    static bool IsManagedByOperator(V1Secret secret) => secret.GetLabel(Labels.ManagedBy) == Labels.Operator;
}
