"""Full fine-tuning of a classifier, scored with the last epoch's weights.

Images: AdamW with a one-cycle schedule to 1e-3, batches of 16, random crops and horizontal flips, five epochs.
Texts: AdamW at 5e-5 with linear decay, batches of 16 grouped by length, three epochs."""
import csv, json, random, sys
import torch
from torch.nn.functional import cross_entropy

BATCH = 16
options = json.load(open(sys.argv[1]))
data, name = options['data'], options['model'].removeprefix('hf:')
torch.set_num_threads(1), torch.manual_seed(0), random.seed(0)


def image_classifier(epochs=5):
    import timm
    from torchvision import datasets, transforms as T
    normalize = [T.ToTensor(), T.Normalize(timm.data.IMAGENET_DEFAULT_MEAN, timm.data.IMAGENET_DEFAULT_STD)]
    augment = [T.RandomResizedCrop(224, scale=(0.7, 1)), T.RandomHorizontalFlip(0.5 if options['canFlip'] else 0)]
    images = lambda split: datasets.ImageFolder(f'{data}/{split}', T.Compose((augment if split == 'train' else [T.Resize((224, 224))]) + normalize))
    batches = lambda split: torch.utils.data.DataLoader(images(split), BATCH, shuffle=split == 'train', drop_last=split == 'train')
    model = timm.create_model(f'hf-hub:{name}', pretrained=True, num_classes=len(images('train').classes)).to(memory_format=torch.channels_last)
    torch.nn.init.zeros_(model.get_classifier().weight)
    optimizer = torch.optim.AdamW(model.parameters(), weight_decay=0.01, fused=True)
    scheduler = torch.optim.lr_scheduler.OneCycleLR(optimizer, 1e-3, epochs * len(batches('train')))
    return model, lambda x: model(x.to(memory_format=torch.channels_last)), batches, scheduler, epochs


def text_classifier(epochs=3):
    from transformers import AutoModelForSequenceClassification, AutoTokenizer
    rows = list(csv.DictReader(open(data, newline='')))
    labels = sorted({row['label'] for row in rows})
    tokenizer, model = AutoTokenizer.from_pretrained(name), AutoModelForSequenceClassification.from_pretrained(name, num_labels=len(labels))

    def batches(split):
        chosen = [row for row in rows if row['split'] == split]
        ordered = sorted(random.sample(chosen, len(chosen)), key=lambda row: len(row['text']) // 16)
        parts = [ordered[start:start + BATCH] for start in range(0, len(ordered), BATCH)]
        return [(tokenizer([row['text'] for row in part], padding=True, return_tensors='pt'),
                 torch.tensor([labels.index(row['label']) for row in part])) for part in random.sample(parts, len(parts))]

    optimizer = torch.optim.AdamW(model.parameters(), lr=5e-5, weight_decay=0, fused=True)
    scheduler = torch.optim.lr_scheduler.LinearLR(optimizer, 1, 0, epochs * len(batches('train')))
    return model, lambda x: model(**x).logits, batches, scheduler, epochs


model, logits, batches, scheduler, epochs = text_classifier() if data.endswith('.csv') else image_classifier()
model.train()
for _ in range(epochs):
    for inputs, targets in batches('train'):
        cross_entropy(logits(inputs), targets).backward()
        scheduler.optimizer.step(), scheduler.step(), scheduler.optimizer.zero_grad()


def accuracy(split):
    with torch.no_grad():
        correct = [logits(inputs).argmax(1) == targets for inputs, targets in batches(split)]
    return torch.cat(correct).float().mean().item() if correct else None


model.eval()
print(json.dumps(dict(validation=accuracy('valid'), test=accuracy('test'))))
