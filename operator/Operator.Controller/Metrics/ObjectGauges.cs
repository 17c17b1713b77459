using System.Diagnostics.Metrics;
using k8s;
using k8s.Models;
using Operator.Controller.Informers;
using Operator.Controller.Instrumentation;

namespace Operator.Controller.Metrics;

/// <summary>Declares gauges that export series for each cached object. A null value produces no series.</summary>
/// <param name="identity">
/// Returns the values of the labels in <paramref name="identityLabels"/>. These labels follow the namespace label.
/// </param>
sealed class ObjectGauges<T>(Meter meter, ObjectCache<T> cache, string[] identityLabels, Func<T, string[]> identity)
    where T : class, IKubernetesObject<V1ObjectMeta>
{
    public void Add(string name, string help, Func<T, double?> value) =>
        Add(name, help, [], item => [(value(item), [])]);

    public void Add(
        string name,
        string help,
        string[] labels,
        Func<T, IEnumerable<(double? Value, string[] Labels)>> getSeries
    ) => Add<object?>(name, help, labels, () => null, (item, _) => getSeries(item));

    /// <param name="prepare">Computes a value that all objects share, once for each scrape.</param>
    public void Add<TShared>(
        string name,
        string help,
        string[] labels,
        Func<TShared> prepare,
        Func<T, TShared, IEnumerable<(double? Value, string[] Labels)>> getSeries
    )
    {
        string[] names = ["namespace", .. identityLabels, .. labels];
        IEnumerable<Measurement<double>> Measure() =>
            from shared in new[] { prepare() }
            from item in cache.All
            from series in getSeries(item, shared)
            where series.Value is not null
            let tags = Tags.Create(names, [item.Namespace(), .. identity(item), .. series.Labels])
            select new Measurement<double>(series.Value!.Value, tags);
        meter.CreateObservableGauge($"storeoperator_{name}", Measure, null, help);
    }
}
