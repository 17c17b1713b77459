namespace Operator.Controller;

/// <summary>client-go's metrics of one queue.</summary>
sealed class WorkQueueMetrics(string name)
{
    readonly KeyValuePair<string, object?> name = new("name", name);
    readonly KeyValuePair<string, object?> controller = new("controller", name);

    public void Added() => OperatorMetrics.QueueAdds.Add(1, name, controller);

    public void Retried() => OperatorMetrics.QueueRetries.Add(1, name, controller);

    public void Waited(TimeSpan time) => OperatorMetrics.QueueTime.Record(time.TotalSeconds, name, controller);

    public void Worked(TimeSpan time) => OperatorMetrics.QueueWork.Record(time.TotalSeconds, name, controller);
}
