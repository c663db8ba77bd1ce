// The page's only script, which adds buttons for sorting to the headings of tables of class "sortable". Without it, the
// tables keep their original order. It adds its own listeners; no element carries a handler.

export const sortScript = `
for (const table of document.querySelectorAll('table.sortable')) {
  const body = table.tBodies[0];
  const heads = [...table.tHead.rows[0].cells];
  heads.forEach((head, column) => {
    const button = document.createElement('button');
    button.type = 'button';
    button.append(...head.childNodes);
    head.append(button);
    button.addEventListener('click', () => {
      const isNumber = head.classList.contains('number');
      const isAscending = head.ariaSort === null ? !isNumber : head.ariaSort === 'descending';
      const keyOf = (row) => row.cells[column].dataset.value ?? row.cells[column].textContent;
      const compare = isNumber
        ? (a, b) => Number(keyOf(a)) - Number(keyOf(b))
        : (a, b) => keyOf(a).localeCompare(keyOf(b), undefined, { numeric: true });
      const rows = [...body.rows].sort((a, b) => (isAscending ? compare(a, b) : compare(b, a)));
      body.append(...rows);
      for (const other of heads) other.ariaSort = null;
      head.ariaSort = isAscending ? 'ascending' : 'descending';
    });
  });
}
`;
