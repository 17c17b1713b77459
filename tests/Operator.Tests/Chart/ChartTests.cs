using System.Collections.Concurrent;
using System.Diagnostics;
using k8s;
using k8s.Models;
using Operator.Api;
using Operator.Controller.Crds;
using Xunit;

namespace Operator.Tests;

/// <summary>The chart as Helm renders it, read strictly: an unknown field or a wrong type fails. Needs helm, and says
/// so when it is not there.</summary>
public sealed class ChartTests
{
    [Fact]
    public async Task Every_object_is_readable_and_the_pod_is_restricted()
    {
        var deployment = (await RenderAsync()).OfType<V1Deployment>().Single();
        var pod = deployment.Spec.Template.Spec;
        var container = pod.Containers.Single();
        Assert.True(pod.SecurityContext.RunAsNonRoot);
        Assert.Equal("RuntimeDefault", pod.SecurityContext.SeccompProfile.Type);
        Assert.True(container.SecurityContext.ReadOnlyRootFilesystem);
        Assert.False(container.SecurityContext.AllowPrivilegeEscalation);
        Assert.Equal(["ALL"], container.SecurityContext.Capabilities.Drop);
        Assert.False(pod.EnableServiceLinks);
        // kubectl drain refuses to evict a pod with an emptyDir.
        Assert.Null(pod.Volumes);
        Assert.Contains("--default-image=localhost/store:dev", container.Args);
    }

    [Theory]
    [InlineData("rbac.create=true", "store-operator")]
    [InlineData("rbac.writeNamespaces={a}", "store-operator-write")]
    public async Task By_default_Secrets_are_granted_wherever_the_operator_may_write(string values, string role)
    {
        var objects = await RenderAsync("--set", values);
        var bound = objects
            .OfType<V1ClusterRoleBinding>()
            .Select(binding => binding.RoleRef.Name)
            .Concat(objects.OfType<V1RoleBinding>().Select(binding => binding.RoleRef.Name));
        var granting = objects
            .OfType<V1ClusterRole>()
            .Where(one => one.Rules.Any(rule => rule.Resources.Contains("secrets")))
            .Select(one => one.Metadata.Name);
        Assert.EndsWith(role, Assert.Single(bound.Intersect(granting)), StringComparison.Ordinal);
    }

    [Fact]
    public async Task A_restricted_installation_has_Secrets_only_in_the_listed_namespaces_and_no_ConfigMaps()
    {
        var objects = await RenderAsync("--set", "rbac.secretNamespaces={a,b}");
        var clusterRoles = objects.OfType<V1ClusterRole>().ToList();
        Assert.DoesNotContain(clusterRoles.SelectMany(role => role.Rules), rule =>
            rule.Resources.Any(resource => resource is "configmaps" or "*")
        );
        var secrets = Assert.Single(clusterRoles, role => role.Rules.Any(rule => rule.Resources.Contains("secrets")));
        Assert.DoesNotContain(["watch", "update", "*"], secrets.Rules.SelectMany(rule => rule.Verbs).Contains);
        Assert.DoesNotContain(
            secrets.Metadata.Name,
            objects.OfType<V1ClusterRoleBinding>().Select(binding => binding.RoleRef.Name)
        );
        Assert.Equal(
            ["a", "b"],
            objects
                .OfType<V1RoleBinding>()
                .Where(binding => binding.RoleRef.Name == secrets.Metadata.Name)
                .Select(binding => binding.Metadata.NamespaceProperty)
        );
    }

    [Theory]
    [InlineData("rbac.certManager=true", true)]
    [InlineData("rbac.certManager=true,watchNamespaces={a}", true)]
    [InlineData("watchNamespaces={a}", false)]
    public async Task Certificates_of_cert_manager_are_granted_where_they_are_asked_for(string values, bool granted)
    {
        var objects = await RenderAsync("--set", values);
        var rules = objects
            .OfType<V1ClusterRole>()
            .SelectMany(role => role.Rules)
            .Concat(objects.OfType<V1Role>().SelectMany(role => role.Rules));
        Assert.Equal(granted ? 1 : 0, rules.Count(rule => rule.ApiGroups.Contains("cert-manager.io")));
    }

    [Fact]
    public async Task Listed_namespaces_get_Roles_and_no_ClusterRole()
    {
        var objects = await RenderAsync("--set", "watchNamespaces={a,b}");
        Assert.Empty(objects.OfType<V1ClusterRole>());
        Assert.Equal(
            ["a", "b", "system"],
            objects.OfType<V1Role>().Select(role => role.Metadata.NamespaceProperty).Order()
        );
    }

    [Fact]
    public async Task The_definition_is_kept_and_has_its_CEL_rules_on_the_oldest_supported_Kubernetes()
    {
        var definition = (await RenderAsync("--kube-version", "1.29.0"))
            .OfType<V1CustomResourceDefinition>()
            .Single(definition => definition.Spec.Names.Kind == "StoreCluster");
        Assert.Equal("keep", definition.Metadata.Annotations["helm.sh/resource-policy"]);
        Assert.NotEmpty(definition.Spec.Versions[0].Schema.OpenAPIV3Schema.XKubernetesValidations);
        var written = Yaml.Read<V1CustomResourceDefinition>(CrdBuilder.Yaml<StoreCluster>());
        Assert.Equal(
            written.Metadata.Annotations[CrdBuilder.SchemaHashAnnotation],
            definition.Metadata.Annotations[CrdBuilder.SchemaHashAnnotation]
        );
    }

    /// <summary>An upgrade deletes what the release had and the chart leaves out, unless the object says that it stays.
    /// So it has to say so also where kubectl has made it.</summary>
    [Fact]
    public async Task Definitions_say_that_they_stay_unless_crds_keep_is_false()
    {
        const string policy = "helm.sh/resource-policy";
        var written = Yaml.Read<V1CustomResourceDefinition>(CrdBuilder.Yaml<StoreCluster>());
        Assert.Equal("keep", written.Metadata.Annotations[policy]);
        var definitions = (await RenderAsync("--set", "crds.keep=false")).OfType<V1CustomResourceDefinition>().ToList();
        Assert.Equal(4, definitions.Count);
        Assert.All(definitions, definition => Assert.False(definition.Metadata.Annotations.ContainsKey(policy)));
    }

    [Fact]
    public async Task Two_pods_prefer_different_nodes_and_an_affinity_of_ones_own_replaces_that()
    {
        var deployment = (await RenderAsync()).OfType<V1Deployment>().Single();
        Assert.Equal(2, deployment.Spec.Replicas);
        Assert.Single(
            deployment.Spec.Template.Spec.Affinity.PodAntiAffinity.PreferredDuringSchedulingIgnoredDuringExecution
        );
        var own = (await RenderAsync("--set-json", """affinity={"nodeAffinity":{}}"""))
            .OfType<V1Deployment>()
            .Single()
            .Spec.Template.Spec.Affinity;
        Assert.Null(own.PodAntiAffinity);
        Assert.NotNull(own.NodeAffinity);
    }

    [Fact]
    public async Task Without_leader_election_there_is_no_second_pod_and_no_alert_that_nobody_leads()
    {
        const string alone = "leaderElection.enabled=false";
        var deployment = (await RenderAsync("--set", alone)).OfType<V1Deployment>().Single();
        Assert.Equal(1, deployment.Spec.Replicas);
        Assert.Equal("Recreate", deployment.Spec.Strategy.Type);
        var rule = await RenderTextAsync(
            "--set",
            $"{alone},metrics.prometheusRule.enabled=true",
            "--show-only",
            "templates/prometheusrule.yaml"
        );
        Assert.Contains("absent(storeoperator_build_info)", rule, StringComparison.Ordinal);
    }

    [Fact]
    public async Task A_long_name_leaves_room_for_that_of_the_Service()
    {
        var objects = await RenderAsync("--set", $"fullnameOverride={new string('a', 63)}");
        Assert.Equal(63, objects.OfType<V1Service>().Single().Metadata.Name.Length);
    }

    [Fact]
    public async Task Members_are_scraped_under_a_job_that_etcds_own_alerts_select()
    {
        var monitor = await RenderTextAsync(
            "--set",
            "metrics.podMonitor.enabled=true",
            "--show-only",
            "templates/podmonitor.yaml"
        );
        Assert.Contains("replacement: etcd/$1", monitor, StringComparison.Ordinal);
        Assert.Contains("replacement: backup/$1", monitor, StringComparison.Ordinal);
        Assert.Contains("any: true", monitor, StringComparison.Ordinal);
        var namespaced = await RenderTextAsync(
            "--set",
            "metrics.podMonitor.enabled=true,watchNamespaces={a,b}",
            "--show-only",
            "templates/podmonitor.yaml"
        );
        Assert.DoesNotContain("any: true", namespaced, StringComparison.Ordinal);
    }

    [Fact]
    public async Task The_operator_is_scraped_and_what_its_metrics_say_of_namespaces_is_kept()
    {
        var monitor = await RenderTextAsync(
            "--set",
            "metrics.serviceMonitor.enabled=true",
            "--show-only",
            "templates/servicemonitor.yaml"
        );
        Assert.Contains("honorLabels: true", monitor, StringComparison.Ordinal);
    }

    [Fact]
    public async Task The_alert_rules_arrive_with_their_templates_untouched()
    {
        var rule = await RenderTextAsync(
            "--set",
            "metrics.prometheusRule.enabled=true",
            "--show-only",
            "templates/prometheusrule.yaml"
        );
        Assert.Contains("{{ $labels.namespace }}/{{ $labels.cluster }}", rule, StringComparison.Ordinal);
    }

    [Fact]
    public async Task Dashboards_arrive_as_they_are_in_the_chart()
    {
        var maps = (await RenderAsync("--set", "metrics.dashboards.enabled=true")).OfType<V1ConfigMap>().ToList();
        Assert.Equal(3, maps.Count);
        foreach (var (name, text) in maps.SelectMany(map => map.Data))
            Assert.Equal(
                (
                    await File.ReadAllTextAsync(
                        Repository.At("charts", "store-operator", "monitoring", "dashboards", name),
                        TestContext.Current.CancellationToken
                    )
                ).TrimEnd(),
                text.TrimEnd()
            );
    }

    [Fact]
    public async Task The_role_can_write_in_some_namespaces_alone()
    {
        var objects = await RenderAsync("--set", "rbac.writeNamespaces={a,b}");
        var everywhere = objects.OfType<V1ClusterRoleBinding>().Select(binding => binding.RoleRef.Name).ToHashSet();
        Assert.All(objects.OfType<V1ClusterRole>().Where(role => everywhere.Contains(role.Metadata.Name)), role =>
            Assert.All(role.Rules, rule => Assert.Empty(rule.Verbs.Except(["get", "list", "watch"])))
        );
        Assert.Equal(
            ["a", "b"],
            objects
                .OfType<V1RoleBinding>()
                .Where(binding => binding.RoleRef.Name == "store-operator-write")
                .Select(binding => binding.Metadata.NamespaceProperty)
        );
    }

    [Fact]
    public async Task Limits_become_flags_that_the_operator_reads()
    {
        var deployment = (
            await RenderAsync(
                "--set",
                "limits.peerIssuers={ClusterIssuer/peers},limits.dnsSuffixes={example.com},"
                    + "metrics.auth=true,networkPolicies.monitoringNamespaces={monitoring}"
            )
        )
            .OfType<V1Deployment>()
            .Single();
        var (options, error) = OperatorFlags.Parse([.. deployment.Spec.Template.Spec.Containers.Single().Args], _ =>
            null
        );
        Assert.Null(error);
        Assert.Equal(["ClusterIssuer/peers"], options!.Platform.PeerIssuers);
        Assert.Equal(["example.com"], options.Platform.DnsSuffixes);
        Assert.Equal(["monitoring"], options.MonitoringNamespaces);
        Assert.True(options.MetricsAuth);
    }

    [Fact]
    public async Task Admission_policies_are_installed_on_request()
    {
        Assert.Empty((await RenderAsync()).OfType<V1ValidatingAdmissionPolicy>());
        var objects = await RenderAsync(
            "--set",
            "admissionPolicies.tenants.enabled=true,admissionPolicies.operator.enabled=true"
        );
        Assert.Equal(
            objects.OfType<V1ValidatingAdmissionPolicy>().Select(policy => policy.Metadata.Name),
            objects.OfType<V1ValidatingAdmissionPolicyBinding>().Select(binding => binding.Spec.PolicyName)
        );
        Assert.Equal(3, objects.OfType<V1ValidatingAdmissionPolicy>().Count());
    }

    [Fact]
    public async Task On_Kubernetes_1_29_admission_policies_need_the_beta_API()
    {
        string[] flags = ["--kube-version", "1.29.4", "--set", "admissionPolicies.operator.enabled=true"];
        var (_, _, error) = await HelmAsync(["template", Repository.At("charts", "store-operator"), .. flags]);
        Assert.Contains("--feature-gates=ValidatingAdmissionPolicy=true", error, StringComparison.Ordinal);
        const string Beta = "admissionregistration.k8s.io/v1beta1";
        var text = await RenderTextAsync([.. flags, "--api-versions", $"{Beta}/ValidatingAdmissionPolicy"]);
        Assert.Contains($"apiVersion: {Beta}", text, StringComparison.Ordinal);
    }

    /// <summary>Flux and Kustomize refuse a key that stands twice, where Kubernetes takes the last.</summary>
    [Theory]
    [MemberData(nameof(ChartValues.Changed), MemberType = typeof(ChartValues))]
    public async Task Whatever_value_is_set_the_output_is_strict_YAML(string name, string value)
    {
        var text = await RenderTextAsync([.. ChartValues.Flags((name, value))]);
        new YamlDotNet.RepresentationModel.YamlStream().Load(new StringReader(text));
    }

    /// <summary>For Helm it takes the chart's own values away.</summary>
    [Theory]
    [InlineData(
        "",
        "crds=null,leaderElection=null,serviceAccount=null,rbac=null,limits=null,networkPolicies=null,"
            + "admissionPolicies=null,podAnnotations=null,podLabels=null,metrics=null"
    )]
    [InlineData(
        "metrics.podMonitor.enabled=true,metrics.serviceMonitor.enabled=true,metrics.prometheusRule.enabled=true",
        "metrics.podMonitor.labels=null,metrics.serviceMonitor.labels=null,metrics.prometheusRule.labels=null"
    )]
    public async Task An_empty_section_in_a_values_file_changes_nothing(string values, string empty) =>
        Assert.Equal(await RenderTextAsync("--set", values), await RenderTextAsync("--set", values, "--set", empty));

    [Fact]
    public async Task With_all_values_set_the_output_is_strict_YAML()
    {
        var text = await RenderTextAsync([.. ChartValues.Flags([.. ChartValues.All])]);
        var yaml = new YamlDotNet.RepresentationModel.YamlStream();
        yaml.Load(new StringReader(text));
        Assert.InRange(yaml.Documents.Count, 10, 100);
        Assert.ThrowsAny<YamlDotNet.Core.YamlException>(() => yaml.Load(new StringReader("a: 1\na: 2\n")));
    }

    [Fact]
    public async Task OpenShift_chooses_the_users_of_all_pods()
    {
        var pod = (await RenderAsync("--api-versions", "security.openshift.io/v1"))
            .OfType<V1Deployment>()
            .Single()
            .Spec.Template.Spec;
        Assert.Equal((true, null), (pod.SecurityContext.RunAsNonRoot, pod.SecurityContext.RunAsUser));
        var (options, _) = OperatorFlags.Parse([.. pod.Containers.Single().Args], _ => null);
        Assert.True(options!.Platform.PlatformUsers);
    }

    [Fact]
    public async Task Values_that_do_not_exist_are_refused()
    {
        var (code, _, error) = await HelmAsync(
            "template",
            "x",
            Repository.At("charts", "store-operator"),
            "--set",
            "replicas=2"
        );
        Assert.NotEqual(0, code);
        Assert.Contains("replicas", error, StringComparison.Ordinal);
    }

    [Fact]
    public async Task Lint_has_nothing_to_say()
    {
        var (code, output, error) = await HelmAsync("lint", "--strict", Repository.At("charts", "store-operator"));
        Assert.True(code == 0, output + error);
    }

    /// <summary>Most documents are the same whatever is set, and to read the definitions takes a second.</summary>
    static readonly ConcurrentDictionary<string, IReadOnlyList<object>> Read = new(StringComparer.Ordinal);

    static async Task<IReadOnlyList<object>> RenderAsync(params string[] more) =>
        [
            .. (await RenderTextAsync(more))
                .Split("\n---\n")
                .SelectMany(document =>
                    Read.GetOrAdd(document, text => KubernetesYaml.LoadAllFromString(text, strict: true))
                ),
        ];

    static async Task<string> RenderTextAsync(params string[] more)
    {
        var (code, output, error) = await HelmAsync([
            "template",
            "store-operator",
            Repository.At("charts", "store-operator"),
            "--namespace",
            "system",
            .. more,
        ]);
        Assert.True(code == 0, error);
        return output;
    }

    static async Task<(int Code, string Output, string Error)> HelmAsync(params string[] arguments)
    {
        Assert.SkipUnless(Helm is not null, "helm is missing: see https://helm.sh/docs/intro/install");
        var start = new ProcessStartInfo(Helm!, arguments)
        {
            RedirectStandardOutput = true,
            RedirectStandardError = true,
        };
        using var process = Process.Start(start)!;
        var output = process.StandardOutput.ReadToEndAsync(TestContext.Current.CancellationToken);
        var error = process.StandardError.ReadToEndAsync(TestContext.Current.CancellationToken);
        await process.WaitForExitAsync(TestContext.Current.CancellationToken);
        return (process.ExitCode, await output, await error);
    }

    static string? Helm =>
        (Environment.GetEnvironmentVariable("PATH") ?? "")
            .Split(Path.PathSeparator)
            .Select(folder => Path.Combine(folder, "helm"))
            .FirstOrDefault(File.Exists);
}
