using System.Text.Json;
using Xunit;
using static Kubernetes.Tests.Guide;

namespace Kubernetes.Tests;

/// <summary>Follows the standby guide on real pods, with a namespace for each site.</summary>
[Collection<KubernetesInstallation>]
[Soak(Shard.KubernetesGuides)]
public sealed class KubernetesStandbyGuideTests
{
    const string East = "east",
        West = "west",
        Shop = "shop";

    [Fact]
    public async Task A_tenant_keeps_its_credentials_through_a_switchover_a_restore_a_failover_and_a_rebuilt_site()
    {
        await using var bucket = await ObjectServer.StartAsync();
        using var shell = new Workstation((West, West), (East, East));
        var tenant = new GuideTenant(Shop);
        try
        {
            await SetUpAsync(shell, bucket);
            await tenant.PutAsync("first");
            await RotateKeyAsync(shell);
            await SwitchOverAsync(shell);
            Assert.Equal("first", await tenant.GetAsync());
            await RestorePrimaryAsync(shell, tenant);
            await FailOverAsync(shell);
            Assert.Equal("first", await tenant.GetAsync());
            await ResumeAsync(shell);
            Assert.Equal("first", await tenant.GetAsync());
            await RebuildStandbyAsync(shell);
        }
        finally
        {
            await Kubectl.RunAsync("delete", "namespace", East, West, Shop, "--ignore-not-found");
        }
    }

    [Fact]
    public async Task The_exercise_loses_and_lists_one_write()
    {
        await using var cluster = await GuideCluster.PrepareAsync();
        var lostWrites = Standby
            .Find("lost-writes")
            .Replace("orders-1-0 --context east", "west-1-0", StringComparison.Ordinal);
        var rejoin = Standby.Find("revision=$(").Split('\n', 2);
        string[] steps =
        [
            Standby.Find("site east west"),
            Standby.Find("lastFailover"),
            rejoin[0],
            lostWrites,
            rejoin[1],
        ];

        await cluster.RunAsync(string.Join('\n', steps));

        var lost = JsonElement.Parse(await cluster.RunAsync("head -1 lost-writes.json"));
        Assert.Contains(
            Convert.ToBase64String("/orders/2"u8),
            $"{Assert.Single(lost.GetProperty("writes").EnumerateArray())}",
            StringComparison.Ordinal
        );
    }

    static async Task SetUpAsync(Workstation shell, ObjectServer bucket)
    {
        var key = await shell.RunAsync(Standby.Find("openssl rand -hex 32"));
        await Task.WhenAll(new[] { Shop, East, West }.Select(StrictNamespace.CreateAsync));
        foreach (var site in new[] { East, West })
            await shell.RunAsync(
                $$"""
                kubectl create secret generic orders-root -n {{site}} --from-literal=password=secret
                kubectl create secret generic orders-sites -n {{site}} --from-literal=replication.key={{key}}
                kubectl create secret generic orders-backup -n {{site}} --from-literal=key={{key}} \
                  --from-literal=access-key-id=test --from-literal=secret-access-key=testsecret
                cat > {{site}}.yaml <<'END'
                apiVersion: storecluster.io/v1beta1
                kind: StoreCluster
                metadata: {name: orders, namespace: {{site}} }
                spec:
                  replicas: 1
                  auth: {rootSecretRef: {name: orders-root} }
                  tenants: {allowedNamespaces: {names: [{{Shop}}] } }
                  backup: {target: {{bucket.Target(
                    "orders-backup",
                    site
                )}}, encryptionKeySecretRef: {name: orders-backup} }
                END
                """
            );
        await shell.RunAsync(
            $$"""
            kubectl apply -f east.yaml -f - <<'END'
            apiVersion: storecluster.io/v1beta1
            kind: StoreTenant
            metadata: {name: shop, namespace: {{Shop}} }
            spec: {clusterRef: {name: orders, namespace: east}, secret: {name: shop} }
            END
            """
        );
        await UntilAsync(East, "readiness", GuideCluster.IsHealthy);

        await CopyCertificateAsync(shell, from: East, to: West);
        await AddSitesAsync(shell, West, "--local -f west.yaml -o yaml > standby.yaml");
        await shell.RunAsync("kubectl apply -f standby.yaml");
        await CopyCertificateAsync(shell, from: West, to: East);
        await AddSitesAsync(shell, East, "storecluster orders --context east");
        await UntilRoleAsync(West, "Standby");
        Assert.Contains(
            "Standby",
            await shell.RunAsync(Standby.Find("kubectl get storeclusters")),
            StringComparison.Ordinal
        );
    }

    static async Task RotateKeyAsync(Workstation shell)
    {
        var old = await shell.RunAsync(
            @"kubectl get secret orders-sites -o jsonpath='{.data.replication\.key}' | base64 -d"
        );
        var next = await shell.RunAsync(Standby.Find("openssl rand -hex 32"));
        foreach (var keys in new[] { $"{old}\n{next}", $"{next}\n{old}", next })
        {
            // Changing an annotation makes the kubelet refresh the pod's Secrets at once.
            foreach (var site in new[] { East, West })
                await shell.RunAsync(
                    $$$"""
                    kubectl patch secret orders-sites -n {{{site}}} \
                      -p '{"stringData":{"replication.key":{{{JsonSerializer.Serialize(
                        keys
                    )}}}}}'
                    kubectl annotate pod orders-1-0 -n {{{site}}} --overwrite refresh=$RANDOM
                    """
                );
            foreach (var site in new[] { East, West })
                await KubernetesDemo.UntilMountedAsync(site, "orders-1-0", "replication.key", keys);
        }

        await UntilRoleAsync(West, "Standby");
        await shell.RunAsync($"kubectl storecluster backup orders -n {East}");
    }

    static async Task SwitchOverAsync(Workstation shell)
    {
        await shell.RunAsync($"{Runbooks.Find("store()")}\n{Runbooks.Find("--dry-run")}");
        await shell.RunAsync(Standby.Find("Switchover"));
        await shell.RunAsync(Standby.Find("clusterRef"));
        await UntilRoleAsync(West, "Primary");
        await UntilRoleAsync(East, "Standby");
    }

    static async Task RestorePrimaryAsync(Workstation shell, GuideTenant tenant)
    {
        await shell.RunAsync("kubectl storecluster backup orders");
        var backup = await shell.RunAsync("kubectl get storebackups -o jsonpath='{.items[0].metadata.name}'");
        await tenant.PutAsync("discarded");
        var plan = await shell.RunAsync($"kubectl storecluster restore-cluster orders --backup {backup}");
        Assert.Contains("site east", plan, StringComparison.Ordinal);
        Assert.Equal("first", await tenant.GetAsync());

        var diverged = await UntilAsync(East, "divergence", status =>
            StoreClusterFixture.Reason(status, "Ready") == "Diverged"
        );
        var lost = await shell.RunAsync($"{Standby.Find("lost-writes")}; cat lost-writes.json");
        Assert.Contains(Convert.ToBase64String("discarded"u8), lost, StringComparison.Ordinal);
        await shell.RunAsync(Standby.Find("1234"), ("1234", Replication(diverged, "revision")));
        await UntilRoleAsync(East, "Standby");
    }

    static async Task FailOverAsync(Workstation shell)
    {
        var epoch = long.Parse(Replication(await UntilRoleAsync(East, "Standby"), "epoch"), null) + 1;
        await shell.RunAsync("kubectl storecluster suspend orders");
        await shell.RunAsync(Standby.Find("clusterRef"), (West, East));
        await shell.RunAsync(Standby.Find("1,\"mode\":\"Failover"), (West, East), (":1,", $":{epoch},"));
        await UntilRoleAsync(East, "Primary");
    }

    static async Task ResumeAsync(Workstation shell)
    {
        await shell.RunAsync($"kubectl delete pod orders-1-0 -n {East}");
        await UntilAsync(East, "the wait", status => StoreClusterFixture.Reason(status, "Ready") == "ResumeRequired");
        await shell.RunAsync(Standby.Find("resume-primary"));
        await UntilRoleAsync(East, "Primary");
    }

    static async Task RebuildStandbyAsync(Workstation shell)
    {
        await shell.RunAsync(Standby.Find("delete pvc"), (East, West));
        await shell.RunAsync(
            "kubectl patch --local -f standby.yaml --type merge -p 'spec: {bootstrap: {existingBackups: Ignore}}'"
                + " -o yaml | kubectl apply -f -"
        );
        await CopyCertificateAsync(shell, from: West, to: East);
        await UntilRoleAsync(West, "Standby");
    }

    /// <param name="target">The arguments that select the object to patch.</param>
    static Task<string> AddSitesAsync(Workstation shell, string site, string target) =>
        shell.RunAsync(
            Standby.Find("tlsSecretRef: { name: other-site }"),
            ("storecluster orders", target),
            ("LoadBalancer", "ClusterIP"),
            ("site: west", $"site: {site}"),
            (".example.com:", ".svc:")
        );

    static Task<string> CopyCertificateAsync(Workstation shell, string from, string to) =>
        shell.RunAsync(
            $$"""
            kubectl wait --for=create secret/orders-client-tls -n {{from}} --timeout=2m
            kubectl apply -n {{to}} -f - <<END
            ---
            {apiVersion: v1, kind: Secret, metadata: {name: other-site},
              data: $(kubectl get secret orders-client-tls -n {{from}} -o jsonpath='{.data}')}
            END
            """
        );

    static Task<JsonElement> UntilRoleAsync(string site, string role) =>
        UntilAsync(site, role, status =>
            GuideCluster.IsHealthy(status)
            && status.TryGetProperty("replication", out _)
            && Replication(status, "role") == role
        );

    static Task<JsonElement> UntilAsync(string site, string description, Func<JsonElement, bool> predicate) =>
        StoreClusterFixture.UntilAsync($"{site}: {description}", predicate, "orders", site, GuideCluster.Limit);

    static string Replication(JsonElement status, string field) =>
        $"{status.GetProperty("replication").GetProperty(field)}";
}
